package io.actd.grpc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.grpc.metrics.ApiMetrics;
import io.actd.protocol.api.InternalAuthenticateRequest;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.RequestHeader;
import io.actd.statemachine.CommandPayload;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A client logs in at one member and calls another one, which has not applied the login yet. */
class TokenOfOtherMemberTest {
    private final HttpClient client = HttpClient.newHttpClient();

    @Test
    void tokenNotYetApplied_watchWaitsForIt(@TempDir Path dir) throws Exception {
        var faulty = new AtomicReference<@Nullable FaultInjectingMember>();
        try (var server = TestServer.start(dir, TestApiConfig.defaults("3.6.0"), ApiMetrics.NONE, 2L << 30, api -> {
            var behind = new FaultInjectingMember(api);
            faulty.set(behind);
            return behind;
        })) {
            var member = Objects.requireNonNull(faulty.get());
            TestServer.await(
                    "the cluster version is decided",
                    () -> member.state().members().clusterVersion() != null);
            sendRequest(server, "/v3/auth/user/add", "{\"name\":\"root\",\"password\":\"secret\"}", "");
            sendRequest(server, "/v3/auth/role/add", "{\"name\":\"root\"}", "");
            sendRequest(server, "/v3/auth/user/grant", "{\"user\":\"root\",\"role\":\"root\"}", "");
            sendRequest(server, "/v3/auth/enable", "{}", "");

            sendRequest(server, "/v3/auth/authenticate", "{\"name\":\"root\",\"password\":\"secret\"}", "");

            var login = InternalAuthenticateRequest.newBuilder().setName("root").setSimpleToken("later");
            member.delayUntilNextRead(CommandPayload.of(InternalRaftRequest.newBuilder()
                    .setHeader(RequestHeader.newBuilder().setID(member.nextRequestId()))
                    .setAuthenticate(login)
                    .build()));
            var token = "later." + (member.state().appliedIndex() + 1);
            var created = sendRequest(server, "/v3/watch", "{\"create_request\":{\"key\":\"YQ==\"}}", token);
            assertTrue(created.contains("\"created\":true"), created);
            assertFalse(created.contains("canceled"), created);
        }
    }

    /** Returns the first line of the response. */
    private String sendRequest(TestServer server, String path, String body, String token) throws Exception {
        var request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + server.port() + path))
                .header("Authorization", token)
                .version(HttpClient.Version.HTTP_1_1)
                .POST(HttpRequest.BodyPublishers.ofString(body))
                .build();
        HttpResponse<Stream<String>> response =
                client.sendAsync(request, HttpResponse.BodyHandlers.ofLines()).get(30, TimeUnit.SECONDS);
        assertEquals(200, response.statusCode(), path);
        try (var lines = response.body()) {
            return lines.findFirst().orElseThrow();
        }
    }
}

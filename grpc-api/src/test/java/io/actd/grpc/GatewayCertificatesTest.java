package io.actd.grpc;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.actd.grpc.metrics.ApiMetrics;
import io.actd.grpc.recorded.Certificates;
import io.actd.requests.AuthConfig;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A gateway client whose certificate would authenticate it over gRPC. */
class GatewayCertificatesTest {
    @Test
    void commonNameOnGateway_isRejected(@TempDir Path dir) throws Exception { // spec wire.md §8.6, A-33
        var settings = new TestApiConfig();
        settings.auth = new AuthConfig(AuthConfig.DEFAULTS.tokens(), true, 4);
        try (var certificates = new Certificates(Files.createDirectory(dir.resolve("certificates")));
                var server = TestServer.start(
                        dir,
                        settings.build("3.7.1"),
                        ApiMetrics.NONE,
                        2L << 30,
                        api -> api,
                        certificates.server(true),
                        "");
                var client = HttpClient.newBuilder()
                        .sslContext(certificates.client("root"))
                        .build()) {
            assertEquals(
                    200,
                    post(server, client, "user/add", "{\"name\":\"root\",\"password\":\"pw\"}")
                            .statusCode());
            post(server, client, "user/grant", "{\"user\":\"root\",\"role\":\"root\"}");
            assertEquals(200, post(server, client, "enable", "").statusCode());
            var rejected = post(server, client, "user/list", "");
            assertEquals(400, rejected.statusCode());
            assertEquals(
                    "CommonName of client sending a request against gateway will be ignored and not used as expected\n",
                    rejected.body());
        }
    }

    private static HttpResponse<String> post(TestServer server, HttpClient client, String path, String body)
            throws Exception {
        var request = HttpRequest.newBuilder(URI.create("https://127.0.0.1:" + server.port() + "/v3/auth/" + path))
                .POST(HttpRequest.BodyPublishers.ofString(body));
        return client.send(request.build(), HttpResponse.BodyHandlers.ofString());
    }
}

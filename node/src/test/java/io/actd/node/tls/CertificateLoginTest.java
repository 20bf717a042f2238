package io.actd.node.tls;

import static io.actd.node.tls.WorkloadFiles.ADMIN;
import static io.actd.node.tls.WorkloadFiles.APP;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.protobuf.ByteString;
import io.actd.grpc.client.Channels;
import io.actd.node.Actd;
import io.actd.protocol.Pem;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.PutRequest;
import io.actd.testkit.LogLines;
import io.actd.testkit.Polling;
import io.actd.testkit.Ports;
import io.actd.testkit.TestCa;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.WebSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A SPIFFE ID is the same user in gRPC, JSON, the plain HTTP API and a WebSocket. The app may use only the key "a". */
@Tag("slow")
@Timeout(120)
class CertificateLoginTest {
    private static final Duration HOUR = Duration.ofHours(1);
    private static final String NO_USER = "user name is empty";
    private static final String DENIED = "permission denied";

    private static WorkloadFiles files;
    private static String url;
    private static Actd member;
    private static Path auditLog;

    @BeforeAll
    static void start(@TempDir Path dir) throws Exception {
        var ca = new TestCa(dir, "bundle.crt");
        ca.issueSvid("peer", HOUR, WorkloadFiles.MEMBER);
        ca.issueSvid("server", HOUR, WorkloadFiles.MEMBER, "127.0.0.1");
        ca.issueSvid("admin", HOUR, ADMIN);
        ca.issueSvid("app", HOUR, APP);
        ca.issue("named-root", "root", APP);
        files = new WorkloadFiles(dir);
        url = "https://127.0.0.1:" + Ports.free();
        auditLog = dir.resolve("audit.log");
        member = start(
                "m1",
                url,
                Map.of(
                        "client-cert-auth-http",
                        "true",
                        "cors",
                        "*",
                        "audit-log",
                        auditLog.toString(),
                        "audit-log-kinds",
                        "write"));
    }

    private static Actd start(String name, String clientUrl, Map<String, String> more) throws Exception {
        var peerUrl = "https://127.0.0.1:" + Ports.free();
        var flags = files.flags(name, clientUrl, peerUrl, name + "=" + peerUrl);
        flags.putAll(more);
        var started = Actd.start(flags);
        var auth = clientUrl + "/v3/auth/";
        setUp(auth + "user/add", "{'name':'root','password':'pw'}");
        setUp(auth + "user/grant", "{'user':'root','role':'root'}");
        setUp(auth + "role/add", "{'name':'app'}");
        setUp(auth + "role/grant", "{'name':'app','perm':{'permType':'READWRITE','key':'YQ=='}}");
        setUp(auth + "user/add", "{'name':'" + APP + "','options':{'no_password':true}}");
        setUp(auth + "user/grant", "{'user':'" + APP + "','role':'app'}");
        setUp(auth + "enable", "{}");
        return started;
    }

    @AfterAll
    static void stop() {
        member.close();
    }

    @ParameterizedTest
    @CsvSource({"app", "named-root"})
    void uri_isTheUserOnEveryTransport(String client) throws Exception {
        put(url, client, "a");
        assertEquals(
                200, send(client, "POST", url + "/v3/kv/put", "{'key':'YQ=='}").statusCode());
        assertEquals(200, send(client, "GET", url + "/v1/kv/a", "").statusCode());
        assertContains("\"created\":true", watch(client, "YQ==", "X-Test", "1"));

        var denied = assertThrows(StatusRuntimeException.class, () -> put(url, client, "b"));
        assertContains(DENIED, denied.getMessage());
        assertContains(
                DENIED,
                send(client, "POST", url + "/v3/kv/put", "{'key':'Yg=='}").body());
        assertContains(DENIED, send(client, "PUT", url + "/v1/kv/b", "v").body());
        assertContains(DENIED, watch(client, "Yg==", "X-Test", "1"));
    }

    @ParameterizedTest
    @CsvSource({
        "Origin, https://page.example",
        "Sec-Fetch-Site, cross-site",
        "X-Forwarded-For, 192.0.2.1",
        "Forwarded, for=192.0.2.1"
    })
    void foreignPageOrProxy_cannotUseTheCertificate(String header, String value) throws Exception {
        var json = send("app", "POST", url + "/v3/kv/put", "{'key':'YQ=='}", header, value);
        assertContains(NO_USER, json.body());
        assertContains(
                NO_USER, send("app", "GET", url + "/v1/kv/a", "", header, value).body());
        assertContains(NO_USER, watch("app", "YQ==", header, value));
    }

    @Test
    void ownPage_usesTheCertificateUnlessItDeclines() throws Exception {
        var range = url + "/v3/kv/range";
        var own = send("app", "POST", range, "{'key':'YQ=='}", "Origin", url, "Sec-Fetch-Site", "same-origin");
        var console = send("app", "POST", range, "{'key':'YQ=='}", "Grpc-Metadata-Grpcgateway-Accept", "*/*");

        assertEquals(200, own.statusCode());
        assertContains(NO_USER, console.body());
    }

    @Test
    void auditLog_namesTheCertificateAlsoIfItMayNotLogIn() throws Exception {
        assertThrows(StatusRuntimeException.class, () -> put(url, "named-root", "over-grpc"));
        send("named-root", "PUT", url + "/v1/kv/through-a-proxy", "v", "Forwarded", "for=192.0.2.1");

        var serial = Pem.certificates(auditLog.resolveSibling("named-root.crt"))
                .get(0)
                .getSerialNumber()
                .toString(16);
        var certificate =
                "\"certificate\":{\"subject\":\"CN=root\",\"uri\":\"%s\",\"serial\":\"%s\"}".formatted(APP, serial);
        for (var key : List.of("over-grpc", "through-a-proxy")) {
            var line = Polling.await(
                    key, Duration.ofMinutes(1), () -> LogLines.of(auditLog).find(each -> each.contains(key)));
            assertContains(certificate, line);
            assertEquals(key.equals("over-grpc"), line.contains("\"user\":\"" + APP), line);
        }
    }

    @Test
    void token_takesPrecedence() throws Exception {
        var login = send("named-root", "POST", url + "/v3/auth/authenticate", "{'name':'root','password':'pw'}");
        var token = new ObjectMapper().readTree(login.body()).get("token").asText();

        var valid = send("app", "POST", url + "/v3/kv/put", "{'key':'Yg=='}", "Authorization", token);
        var invalid = send("app", "POST", url + "/v3/kv/put", "{'key':'YQ=='}", "Authorization", "wrong.1");

        assertEquals(200, valid.statusCode());
        assertEquals(401, invalid.statusCode());
    }

    @Test
    void uriThatIsNotAllowed_cannotConnect() {
        assertThrows(IOException.class, () -> send("peer", "GET", url + "/version", ""));
    }

    @Test
    void defaultFlags_giveNobodyMoreAccess() throws Exception {
        var other = "https://127.0.0.1:" + Ports.free();
        try (var _ = start("m2", other, Map.of("client-cert-user", "cn"))) {
            put(other, "named-root", "b");
            var nameless = assertThrows(StatusRuntimeException.class, () -> put(other, "app", "a"));

            assertContains(DENIED, nameless.getMessage());
            assertContains(NO_USER, send("app", "GET", other + "/v1/kv/a", "").body());
            assertContains(
                    "CommonName",
                    send("named-root", "GET", other + "/v1/kv/a", "").body());
        }
    }

    private static void assertContains(String expected, String actual) {
        assertTrue(actual.contains(expected), actual);
    }

    private static void put(String endpoint, String client, String key) throws Exception {
        var channel = Channels.connect(URI.create(endpoint), files.client(client), HOUR.toNanos());
        try {
            var request = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(key));
            KVGrpc.newBlockingStub(channel).put(request.build());
        } finally {
            channel.shutdownNow();
        }
    }

    private static void setUp(String target, String json) throws Exception {
        var response = send("admin", "POST", target, json);
        assertEquals(200, response.statusCode(), response.body());
    }

    private static HttpResponse<String> send(
            String client, String method, String target, String json, String... headers) throws Exception {
        var request = HttpRequest.newBuilder(URI.create(target))
                .method(method, HttpRequest.BodyPublishers.ofString(json.replace('\'', '"')));
        if (headers.length > 0) request.headers(headers);
        try (var http = http(client)) {
            return http.send(request.build(), HttpResponse.BodyHandlers.ofString());
        }
    }

    /** Returns the first response to a watch over a WebSocket. */
    private static String watch(String client, String key, String header, String value) throws Exception {
        var first = new CompletableFuture<String>();
        var listener = new WebSocket.Listener() {
            @Override
            public CompletionStage<?> onText(WebSocket socket, CharSequence text, boolean last) {
                first.complete(text.toString());
                return first;
            }
        };
        var http = http(client);
        try {
            var socket = http.newWebSocketBuilder()
                    .header(header, value)
                    .buildAsync(URI.create(url.replace("https", "wss") + "/v3/watch"), listener)
                    .get();
            socket.sendText("{\"create_request\":{\"key\":\"" + key + "\"}}", true)
                    .get();
            return first.get();
        } finally {
            http.shutdownNow();
        }
    }

    private static HttpClient http(String client) throws IOException {
        return HttpClient.newBuilder()
                .sslContext(files.client(client).jdkContext())
                .build();
    }
}

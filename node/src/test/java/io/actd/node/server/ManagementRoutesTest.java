package io.actd.node.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.grpc.client.TlsOptions;
import io.actd.node.Actd;
import io.actd.testkit.MemberFlags;
import io.actd.testkit.Polling;
import io.actd.testkit.Ports;
import io.actd.testkit.TestCa;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The protection of the management ports of a member with authentication, client certificates and a host whitelist. */
@Tag("slow")
class ManagementRoutesTest {
    private static final String PLAIN = "http://127.0.0.1:" + Ports.free();
    private static final String SECURE = "https://127.0.0.1:" + Ports.free();
    private static final String MEMBERS = "/cluster/members";
    private static final String SELF = "actd@127.0.0.1:" + Ports.free();

    private static Actd member;
    private static HttpClient anonymous;
    private static HttpClient certified;

    @BeforeAll
    static void start(@TempDir Path dir) throws Exception {
        var ca = new TestCa(dir, "ca.crt");
        ca.issue("server", "server", "127.0.0.1");
        ca.issue("client", "monitor");
        anonymous = client(new TlsOptions(dir.resolve("ca.crt"), null, null, false));
        certified = client(
                new TlsOptions(dir.resolve("ca.crt"), dir.resolve("client.crt"), dir.resolve("client.key"), false));
        var flags = MemberFlags.of("m1", dir.resolve("m1"), "http://127.0.0.1:0", SELF.replace("actd@", "http://"));
        flags.put("listen-management-urls", PLAIN + "," + SECURE);
        flags.put("cert-file", dir.resolve("server.crt").toString());
        flags.put("key-file", dir.resolve("server.key").toString());
        flags.put("trusted-ca-file", dir.resolve("ca.crt").toString());
        flags.put("client-cert-auth", "true");
        flags.put("host-whitelist", "127.0.0.1");
        flags.put("bcrypt-cost", "4");
        member = Actd.start(flags);
        post("user/add", "{'name':'root','password':'pw'}");
        post("user/add", "{'name':'monitor','password':'pw'}");
        post("user/grant", "{'user':'root','role':'root'}");
        post("enable", "{}");
    }

    @AfterAll
    static void stop() {
        anonymous.close();
        certified.close();
        member.close();
    }

    @Test
    void noLogin_getsOnlyTheHealthChecks() throws Exception {
        for (var path : new String[] {"/alive", "/ready"}) { // Pekko fails a check that takes over a second
            Polling.await(path, Duration.ofMinutes(1), () -> Optional.of(
                            anonymous.sendAsync(request(PLAIN + path).build(), HttpResponse.BodyHandlers.discarding()))
                    .filter(response -> response.join().statusCode() == 200));
        }
        for (var path : new String[] {MEMBERS, MEMBERS + "/" + SELF, MEMBERS + "/unknown"}) {
            var refused = send(anonymous, request(PLAIN + path));
            assertEquals(401, refused.statusCode(), path);
            assertFalse(refused.body().contains(SELF), refused::body);
        }
    }

    @Test
    void token_admitsAnyUserWhileItIsValid() throws Exception {
        var token = post("authenticate", "{'name':'monitor','password':'pw'}")
                .replaceAll("(?s).*\"token\":\"([^\"]+)\".*", "$1");
        var page = send(anonymous, request(PLAIN + MEMBERS).header("Authorization", "Bearer " + token));
        assertTrue(page.body().contains(SELF), page::body);
        var invalid = request(PLAIN + MEMBERS).header("Authorization", "Bearer invalid.1");
        assertEquals(401, send(anonymous, invalid).statusCode());
    }

    @Test
    void httpsUrl_requiresACertificateAndTakesItsUser() throws Exception {
        assertThrows(IOException.class, () -> send(anonymous, request(SECURE + "/alive")));
        assertEquals(200, send(certified, request(SECURE + MEMBERS)).statusCode());
        var fromPage = request(SECURE + MEMBERS).header("Origin", "https://page.example");
        assertEquals(403, send(certified, fromPage).statusCode());
    }

    @Test
    void hostOutsideTheWhitelist_isRefused() throws Exception {
        var url = PLAIN.replace("127.0.0.1", "localhost") + "/alive";
        assertEquals(421, send(anonymous, request(url)).statusCode());
    }

    @ParameterizedTest
    @ValueSource(strings = {"POST", "PUT", "DELETE"})
    void methodThatWouldChangeTheCluster_isRefused(String method) throws Exception {
        for (var path : new String[] {"/cluster", MEMBERS, MEMBERS + "/" + SELF}) {
            var change = request(SECURE + path).method(method, HttpRequest.BodyPublishers.ofString("operation=Down"));
            assertEquals(405, send(certified, change).statusCode(), path);
        }
    }

    private static HttpClient client(TlsOptions tls) throws IOException {
        return HttpClient.newBuilder().sslContext(tls.jdkContext()).build();
    }

    private static String post(String path, String json) throws Exception {
        var body = HttpRequest.BodyPublishers.ofString(json.replace('\'', '"'));
        var response = send(
                anonymous,
                request(member.clientUrls().getFirst() + "/v3/auth/" + path).POST(body));
        assertEquals(200, response.statusCode(), response::body);
        return response.body();
    }

    private static HttpRequest.Builder request(String url) {
        return HttpRequest.newBuilder(URI.create(url));
    }

    private static HttpResponse<String> send(HttpClient client, HttpRequest.Builder request) throws Exception {
        return client.send(request.build(), HttpResponse.BodyHandlers.ofString());
    }
}

package io.actd.extensions.plainhttp;

import static io.actd.extensions.plainhttp.PlainClient.header;
import static io.actd.extensions.plainhttp.PlainClient.summary;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.extensions.ExtensionServer;
import io.actd.grpc.Json;
import io.actd.grpc.TestApiConfig;
import io.actd.grpc.TestServer;
import io.actd.grpc.config.ApiConfig;
import io.actd.grpc.recorded.Certificates;
import io.actd.requests.AuthConfig;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Set;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Who may use the plain HTTP API. */
@Timeout(60)
class PlainApiAccessTest {
    private static final String AUTHORIZATION = "Authorization";

    @TempDir
    private Path dir;

    private final TestServer.Options options = new TestServer.Options();
    private final TestApiConfig settings = options.api;

    private static String basic(String credentials) {
        return "Basic " + Base64.getEncoder().encodeToString(credentials.getBytes(StandardCharsets.UTF_8));
    }

    private static String auth(PlainClient client, String path, String json) throws Exception {
        var request = HttpRequest.newBuilder(URI.create(client.origin() + "/v3/auth/" + path))
                .POST(HttpRequest.BodyPublishers.ofString(json.replace('\'', '"')));
        var response = client.http().send(request.build(), HttpResponse.BodyHandlers.ofString());
        assertEquals(200, response.statusCode(), response.body());
        return response.body();
    }

    @Test
    void authEnabled_permissionsApplyOverHttp2(@TempDir Path keys) throws Exception {
        settings.auth = new AuthConfig(AuthConfig.DEFAULTS.tokens(), false, 4);
        try (var certificates = new Certificates(keys);
                var server = startWithTls(certificates, false);
                var client = tlsClient(server, certificates.client(""))) {
            var alice = basic("alice:p:w");
            assertEquals(200, client.put("a/0", "", AUTHORIZATION, alice).statusCode());
            auth(client, "user/add", "{'name':'root','password':'pw'}");
            auth(client, "user/grant", "{'user':'root','role':'root'}");
            auth(client, "user/add", "{'name':'alice','password':'p:w'}");
            auth(client, "role/add", "{'name':'a'}");
            auth(client, "role/grant", "{'name':'a','perm':{'permType':'READWRITE','key':'YS8=','range_end':'YTA='}}");
            auth(client, "user/grant", "{'user':'alice','role':'a'}");
            auth(client, "enable", "");
            var token = Json.parse(auth(client, "authenticate", "{'name':'alice','password':'p:w'}"))
                    .get("token");

            for (var credentials : List.of(alice, "bearer " + token.asText())) {
                client.put("a/1", "v", AUTHORIZATION, credentials);
                assertEquals("200 v", summary(client.get("a/1", AUTHORIZATION, credentials)));
                assertEquals(
                        403, client.put("b", "", AUTHORIZATION, credentials).statusCode());
            }
            assertEquals(403, client.get("b", AUTHORIZATION, alice).statusCode());
            for (var wrong : List.of(basic("alice:no"), "Bearer no")) {
                assertEquals(401, client.get("a/1", AUTHORIZATION, wrong).statusCode(), wrong);
            }
            assertEquals(401, client.put("a/1", "").statusCode());
            assertEquals("Bearer realm=\"actd\"", header(client.get("a/1"), "WWW-Authenticate"));
            assertEquals(400, client.get("a/1", AUTHORIZATION, "Basic !").statusCode());
        }
    }

    private static PlainClient tlsClient(TestServer server, SSLContext context) {
        return new PlainClient(
                HttpClient.newBuilder().sslContext(context).build(), "https://127.0.0.1:" + server.port());
    }

    @Test
    void gatewayDisabled_isNotServed() throws Exception {
        settings.jsonGateway = false;
        try (var server = start();
                var client = PlainClient.of(server)) {
            assertEquals("404 404 page not found\n", summary(client.put("k", "")));
        }
    }

    @Test
    void hostWhitelistAndCors_apply() throws Exception {
        settings.httpAccess = new ApiConfig.HttpAccess(Set.of("http://app"), Set.of("127.0.0.1"), Set.of());
        try (var server = start();
                var client = PlainClient.of(server)) {
            assertEquals(
                    421,
                    new PlainClient(client.http(), "http://localhost:" + server.port())
                            .get("k")
                            .statusCode());
            assertEquals("http://app", header(client.get("k", "Origin", "http://app"), "Access-Control-Allow-Origin"));
            assertEquals("", header(client.get("k", "Origin", "http://other"), "Access-Control-Allow-Origin"));
        }
    }

    @Test
    void certificateWithCommonName_isRejectedAsByTheGateway(@TempDir Path keys) throws Exception {
        settings.auth = new AuthConfig(AuthConfig.DEFAULTS.tokens(), true, 4);
        try (var certificates = new Certificates(keys);
                var server = startWithTls(certificates, true);
                var client = tlsClient(server, certificates.client("root"))) {
            auth(client, "user/add", "{'name':'root','password':'pw'}");
            auth(client, "user/grant", "{'user':'root','role':'root'}");
            auth(client, "enable", "{}");

            var rejected = client.put("a", "");

            assertEquals(400, rejected.statusCode());
            assertTrue(rejected.body().startsWith("CommonName of client"), rejected.body());
        }
    }

    private TestServer startWithTls(Certificates certificates, boolean needsCertificate) throws Exception {
        options.tls = certificates.server(needsCertificate);
        return start();
    }

    private TestServer start() throws Exception {
        return ExtensionServer.start(dir, options, Map.of(), new PlainHttpExtension());
    }
}

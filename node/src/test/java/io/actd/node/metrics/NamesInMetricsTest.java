package io.actd.node.metrics;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.node.Actd;
import io.actd.testkit.MemberFlags;
import io.actd.testkit.Ports;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** With authentication, the metrics name clients and prefixes only to those whom the API would tell. */
class NamesInMetricsTest {
    private static final HttpClient CLIENT =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private static final String METRICS_URL = "http://127.0.0.1:" + Ports.free();

    private static Actd member;

    @BeforeAll
    static void start(@TempDir Path dir) throws Exception {
        var peer = "http://127.0.0.1:" + Ports.free();
        var flags = new HashMap<>(MemberFlags.of("m1", dir, "http://127.0.0.1:0", peer, "m1=" + peer));
        flags.put("listen-metrics-urls", METRICS_URL);
        flags.put("bcrypt-cost", "4");
        member = Actd.start(flags);
        post("actd/quota/set", "{'quota':{'prefix':'YWNtZS8=','max_keys':10}}", ""); // acme/
        post("actd/quota/set", "{'quota':{'prefix':'emVuaXRoLw==','max_keys':20}}", ""); // zenith/
        post("auth/role/add", "{'name':'lovelace'}", "");
        post("auth/role/grant", "{'name':'lovelace','perm':{'key':'YWNtZS8=','range_end':'YWNtZTA='}}", "");
        for (var user : List.of("root", "lovelace")) {
            post("auth/user/add", "{'name':'" + user + "','password':'pw'}", "");
            post("auth/user/grant", "{'user':'" + user + "','role':'" + user + "'}", "");
        }
        post("auth/enable", "{}", "");
    }

    @AfterAll
    static void stop() {
        member.close();
        CLIENT.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "Bearer invalid.1"})
    void noLogin_seesEverySeriesWithoutItsName(String token) throws Exception {
        for (var metrics : scrapeBothPorts(token)) {
            for (var name : List.of("lovelace", "acme/", "zenith/", "address:")) {
                assertFalse(metrics.contains(name), name);
            }
            assertTrue(metrics.contains("actd_client_share{client=\"'hidden-1'\"}"), metrics);
            assertTrue(metrics.contains("actd_quota_used{prefix=\"'hidden-2'\",resource=\"keys\"} 0\n"), metrics);
            assertTrue(metrics.contains("actd_quota_limit{prefix=\"'hidden-2'\",resource=\"keys\"} 20\n"), metrics);
        }
    }

    @Test
    void user_seesOnlyThePrefixesThatItMayRead() throws Exception {
        for (var metrics : scrapeBothPorts(login("lovelace"))) {
            assertTrue(metrics.contains("prefix=\"acme/\""), metrics);
            assertFalse(metrics.contains("zenith/") || metrics.contains("lovelace"), metrics);
        }
    }

    @Test
    void root_seesAllNames() throws Exception {
        for (var metrics : scrapeBothPorts("Bearer " + login("root"))) {
            assertTrue(metrics.contains("prefix=\"zenith/\"") && metrics.contains("user:lovelace"), metrics);
        }
    }

    /** Makes the user one of the busiest clients, and returns the metrics of the client port and the metrics port. */
    private static List<String> scrapeBothPorts(String token) throws Exception {
        post("kv/range", "{'key':'YWNtZS8='}", login("lovelace"));
        return List.of(
                send(request(member.clientUrls().getFirst() + "/metrics", token)),
                send(request(METRICS_URL + "/metrics", token)));
    }

    private static String login(String user) throws Exception {
        return post("auth/authenticate", "{'name':'" + user + "','password':'pw'}", "")
                .replaceAll("(?s).*\"token\":\"([^\"]+)\".*", "$1");
    }

    private static String post(String path, String body, String token) throws Exception {
        return send(request(member.clientUrls().getFirst() + "/v3/" + path, token)
                .POST(HttpRequest.BodyPublishers.ofString(body.replace('\'', '"'))));
    }

    private static HttpRequest.Builder request(String url, String token) {
        var request = HttpRequest.newBuilder(URI.create(url));
        return token.isEmpty() ? request : request.header("Authorization", token);
    }

    private static String send(HttpRequest.Builder request) throws Exception {
        var response = CLIENT.send(request.build(), HttpResponse.BodyHandlers.ofString());
        assertEquals(200, response.statusCode(), response::body);
        return response.body();
    }
}

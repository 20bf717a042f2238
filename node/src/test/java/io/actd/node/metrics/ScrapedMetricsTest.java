package io.actd.node.metrics;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.node.Actd;
import io.actd.testkit.MemberFlags;
import io.actd.testkit.Ports;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.Base64;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a running member reports at {@code /metrics} after calls to the JSON gateway (spec operations.md §8). */
class ScrapedMetricsTest {
    private static final HttpClient CLIENT =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    private static Actd member;

    @BeforeAll
    static void start(@TempDir Path dir) throws Exception {
        var peer = "http://127.0.0.1:" + Ports.free();
        member = Actd.start(MemberFlags.of("m1", dir.resolve("m1"), "http://127.0.0.1:0", peer, "m1=" + peer));
    }

    @AfterAll
    static void stop() {
        member.close();
        CLIENT.close();
    }

    @Test
    void onlyClient_hasTheWholeShareAndItsRejectionsAreCounted() throws Exception {
        post("actd/quota/set", "{'quota':{'prefix':'cQ==','max_keys':1}}");
        post("kv/put", "{'key':'cTE='}");
        var beyondQuota = request("/v3/kv/put").POST(HttpRequest.BodyPublishers.ofString("{\"key\":\"cTI=\"}"));
        assertEquals(
                429,
                CLIENT.send(beyondQuota.build(), HttpResponse.BodyHandlers.discarding())
                        .statusCode());
        assertEquals(1, value("actd_client_share{client=\"address:127.0.0.1\"}"));
        assertTrue(value("actd_slowest_request_seconds{phase=\"total\"}") > 0);
        assertEquals(0, value("actd_scheduler_waiting{class=\"normal\"}"));
        assertEquals(1, value("actd_requests_rejected_total{class=\"normal\"}"));
        assertTrue(value("actd_client_rejections_per_second{") > 0);
    }

    @Test
    void singleMember_isItsOwnKnownPeer() throws Exception {
        assertEquals(1, value("etcd_network_known_peers{"));
    }

    @Test
    void roleAdded_raisesAuthRevision() throws Exception {
        assertEquals(1, value("etcd_debugging_auth_revision "));
        post("auth/role/add", "{'name':'r'}");
        assertEquals(2, value("etcd_debugging_auth_revision "));
    }

    @Test
    void compaction_isTimedAndCounted() throws Exception {
        post("kv/put", "{'key':'Yw=='}");
        post("kv/put", "{'key':'Yw=='}");
        post(
                "kv/compaction",
                "{'physical':true,'revision':" + (long) value("etcd_debugging_mvcc_current_revision ") + "}");
        assertEquals(1, value("etcd_debugging_mvcc_db_compaction_keys_total "));
        assertEquals(1, value("etcd_debugging_mvcc_db_compaction_total_duration_milliseconds_count "));
        assertEquals(1, value("etcd_debugging_mvcc_index_compaction_pause_duration_milliseconds_count "));
        assertTrue(value("etcd_debugging_mvcc_db_compaction_pause_duration_milliseconds_sum ") > 0);
        assertTrue(value("etcd_debugging_mvcc_db_compaction_last ") > 0);
    }

    @Test
    void defragmentation_isTimed() throws Exception {
        post("maintenance/defragment", "{}");
        assertEquals(1, value("etcd_disk_backend_defrag_duration_seconds_count "));
        assertEquals(0, value("etcd_disk_defrag_inflight "));
    }

    @Test
    void responseStreamedFromTheStore_countsAsClientTraffic() throws Exception {
        var large = Base64.getEncoder().encodeToString(new byte[1_000_000]);
        for (var key : new String[] {"eDE=", "eDI=", "eDM="}) {
            post("kv/put", "{'key':'" + key + "','value':'" + large + "'}");
        }
        post("kv/range", "{'key':'eA==','range_end':'eQ=='}");
        assertEquals(3e6, value("etcd_network_client_grpc_received_bytes_total "), 2000);
        assertEquals(3e6, value("etcd_network_client_grpc_sent_bytes_total "), 2000);
    }

    private static void post(String path, String body) throws Exception {
        send(request("/v3/" + path).POST(HttpRequest.BodyPublishers.ofString(body.replace('\'', '"'))));
    }

    private static double value(String linePrefix) throws Exception {
        var line = send(request("/metrics"))
                .lines()
                .filter(one -> one.startsWith(linePrefix))
                .findFirst()
                .orElseThrow();
        return Double.parseDouble(line.substring(line.lastIndexOf(' ')));
    }

    private static HttpRequest.Builder request(String path) {
        return HttpRequest.newBuilder(URI.create(member.clientUrls().getFirst() + path));
    }

    private static String send(HttpRequest.Builder request) throws Exception {
        var response = CLIENT.send(request.build(), HttpResponse.BodyHandlers.ofString());
        assertEquals(200, response.statusCode(), response::body);
        return response.body();
    }
}

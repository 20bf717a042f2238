package io.actd.grpc;

import static io.actd.grpc.TestServer.bytes;
import static io.actd.grpc.TestServer.errorOf;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.actd.persistence.testkit.PausableClock;
import io.actd.protocol.api.LeaseTimeToLiveRequest;
import io.actd.protocol.api.LeaseTimeToLiveResponse;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.PutResponse;
import io.actd.protocol.api.RequestOp;
import io.actd.protocol.api.TxnRequest;
import io.actd.protocol.api.TxnResponse;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The metadata {@code actd-ttl} and {@code actd-sequential}, sent by plain clients. */
class PutMetadataTest {
    private static final PausableClock CLOCK = new PausableClock();
    private static TestServer server;
    private static TestCalls calls;

    @BeforeAll
    static void start(@TempDir Path dir) throws Exception {
        server = TestServer.start(dir, TestApiConfig.defaults("3.6.0"), null, CLOCK);
        server.awaitFeatures();
        calls = new TestCalls(server);
    }

    @AfterAll
    static void stop() throws Exception {
        server.close();
    }

    private static PutRequest.Builder key(String key) {
        return PutRequest.newBuilder().setKey(bytes(key));
    }

    private static PutResponse put(String name, String value, PutRequest.Builder put) {
        return server.callWith(name, value, "etcdserverpb.KV/Put", put.build(), PutResponse.getDefaultInstance());
    }

    private static TxnResponse txn(String name, String value, PutRequest.Builder... puts) {
        var txn = TxnRequest.newBuilder();
        for (var put : puts) txn.addSuccess(RequestOp.newBuilder().setRequestPut(put));
        return server.callWith(name, value, "etcdserverpb.KV/Txn", txn.build(), TxnResponse.getDefaultInstance());
    }

    @Test
    void ttlBelowMinimum_isRaisedAndExpires() throws Exception {
        CLOCK.setPaused(true);
        try {
            put("actd-ttl", "1", key("short"));
            var request = LeaseTimeToLiveRequest.newBuilder()
                    .setID(calls.get("short").getKvs(0).getLease());
            var lease = server.call(
                    "etcdserverpb.Lease/LeaseTimeToLive",
                    request.build(),
                    LeaseTimeToLiveResponse.getDefaultInstance());
            assertEquals(server.member().state().options().minLeaseTtlSeconds(), lease.getGrantedTTL());
        } finally {
            CLOCK.setPaused(false);
        }
        TestServer.await("the key expires", () -> calls.get("short").getCount() == 0);
    }

    @Test
    void sequentialTxn_mayRepeatAPrefix() {
        long revision =
                txn("actd-sequential", "true", key("q/"), key("q/")).getHeader().getRevision();
        assertEquals(1, calls.get("q/%019d-00000".formatted(revision)).getCount());
        assertEquals(1, calls.get("q/%019d-00001".formatted(revision)).getCount());
        assertEquals(
                "INVALID_ARGUMENT etcdserver: duplicate key given in txn request",
                errorOf(() -> txn("actd-sequential", "false", key("q/"), key("q/"))));
    }

    @Test
    void invalidOptions_areRejected() {
        for (var ttl : List.of("", "0", "-1", "30s", "9".repeat(30))) {
            assertEquals(
                    "INVALID_ARGUMENT actd: the TTL must be a positive number of seconds",
                    errorOf(() -> put("actd-ttl", ttl, key("bad"))));
        }
        assertEquals(
                "OUT_OF_RANGE etcdserver: too large lease TTL",
                errorOf(() -> put("actd-ttl", "9000000001", key("bad"))));
        assertEquals(
                "INVALID_ARGUMENT actd: actd-sequential must be true or false",
                errorOf(() -> put("actd-sequential", "yes", key("bad"))));
        var conflict = "INVALID_ARGUMENT actd: a put with a TTL cannot have a lease or ignore_lease";
        assertEquals(conflict, errorOf(() -> put("actd-ttl", "5", key("bad").setLease(7))));
        assertEquals(conflict, errorOf(() -> txn("actd-ttl", "5", key("bad").setIgnoreLease(true))));
        assertEquals(
                "INVALID_ARGUMENT etcdserver: key is not provided",
                errorOf(() -> txn("actd-sequential", "true", key(""))));
        assertEquals(0, calls.get("bad").getCount());
    }

    @Test
    void gatewayHeaders_applyBothOptions() throws Exception {
        var request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + server.port() + "/v3/kv/put"))
                .headers("Actd-Ttl", "600", "Grpc-Metadata-Actd-Sequential", "true")
                .POST(HttpRequest.BodyPublishers.ofString("{\"key\":\"ai8=\"}")); // j/
        try (var client =
                HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
            var response = Json.parse(client.send(request.build(), HttpResponse.BodyHandlers.ofString())
                    .body());
            long revision = response.get("header").get("revision").asLong();
            assertNotEquals(
                    0, calls.get("j/%019d".formatted(revision)).getKvs(0).getLease());
        }
    }
}

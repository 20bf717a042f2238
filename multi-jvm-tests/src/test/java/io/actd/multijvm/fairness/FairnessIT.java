package io.actd.multijvm.fairness;

import static io.actd.multijvm.client.EtcdClient.bytes;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.actd.multijvm.client.Await;
import io.actd.multijvm.client.DuplexStream;
import io.actd.multijvm.client.EtcdClient;
import io.actd.multijvm.client.ResponseLength;
import io.actd.multijvm.cluster.Flood;
import io.actd.multijvm.server.Members;
import io.actd.multijvm.server.ServerProcess;
import io.actd.multijvm.server.Servers;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.TxnRequest;
import io.actd.protocol.api.WatchCreateRequest;
import io.actd.protocol.api.WatchGrpc;
import io.actd.protocol.api.WatchRequest;
import io.actd.testkit.TestSize;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.ObjIntConsumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Beside each aggressor, victims at the leader and at a follower lose no lease and no event, none of their requests
 * fails, and there is no election. The election timeout, and with it the request timeout, is so long that a slow
 * machine does not reach it. The members share the processors with the aggressor, so one of them may really be slower.
 * It must not hand over for that here. {@code testing/bench/run --fairness} measures the latencies.
 */
@EnabledOnOs(value = OS.LINUX, disabledReason = "needs a second loopback address")
@Tag("slow")
class FairnessIT {
    private static final String OWN_ADDRESS = "127.0.0.2";
    private static final int IN_FLIGHT = 2000;
    private static final int WATCHES = TestSize.of(2000, 10_000);
    private static final int KEYS_PER_TXN = 100;

    @RegisterExtension
    static final Servers SERVERS = new Servers();

    private static Members<ServerProcess> cluster;

    @BeforeAll
    static void start() {
        cluster = Members.start(SERVERS, 3, "--election-timeout=10000");
        fill("listed/", TestSize.of(2000, 5000));
    }

    @Test
    void smallPuts_victimIsUnharmed() {
        assertUnharmed(IN_FLIGHT, (client, i) -> client.put("small/" + i, "v"));
    }

    @Test
    void largePuts_victimIsUnharmed() {
        var value = "v".repeat(1_000_000);
        // Stays below the space quota on a fast host.
        var left = new AtomicInteger(TestSize.of(100, 1000));
        assertUnharmed(32, (client, i) -> client.put("large/" + i, left.decrementAndGet() > 0 ? value : ""));
    }

    @Test
    void fullLists_victimIsUnharmed() {
        var list = RangeRequest.newBuilder()
                .setKey(bytes("listed/"))
                .setRangeEnd(bytes("listed0"))
                .build();
        assertUnharmed(32, (client, i) -> client.call(ResponseLength.of(KVGrpc.getRangeMethod()), list));
    }

    static List<Integer> streams() {
        return TestSize.of(List.of(1000), List.of(4, 1000));
    }

    @ParameterizedTest
    @MethodSource("streams")
    void thousandsOfWatchesCatchUp_victimIsUnharmed(int streams) {
        long revision = fill("watched/", KEYS_PER_TXN);
        var create = WatchRequest.newBuilder()
                .setCreateRequest(WatchCreateRequest.newBuilder()
                        .setKey(bytes("watched/1"))
                        .setRangeEnd(bytes("watched/2"))
                        .setStartRevision(revision))
                .build();
        assertUnharmed(streams, (client, i) -> catchUp(client, create, WATCHES / streams));
    }

    @Test
    void connectionChurn_victimIsUnharmed() {
        assertUnharmed(64, (unused, i) -> {
            try (var client = EtcdClient.connect(cluster.member(i % 3).endpoint())) {
                client.get("absent");
            }
        });
    }

    private static void assertUnharmed(int inFlight, ObjIntConsumer<EtcdClient> aggressor) {
        var flooded = IntStream.range(0, 12)
                .mapToObj(i -> cluster.member(i % 3).endpoint())
                .toList();
        long term = cluster.term();
        try (var atLeader = new Victim(OWN_ADDRESS, cluster.leader().endpoint());
                var atFollower = new Victim(OWN_ADDRESS, cluster.follower().endpoint());
                var flood = new Flood(flooded.stream().map(EtcdClient::connect).toList(), inFlight, aggressor)) {
            Await.until("the victims and the aggressor are served", () -> {
                atLeader.runRound();
                atFollower.runRound();
                return atLeader.hasBeenServed() && atFollower.hasBeenServed() && flood.succeeded() > 0;
            });
            System.out.println("FairnessIT: " + flood);
            atLeader.assertNothingLost();
            atFollower.assertNothingLost();
        }
        assertEquals(term, cluster.term(), "term");
    }

    /** Waits for two responses to each watch: that it is created, and its events. */
    private static void catchUp(EtcdClient client, WatchRequest create, int watches) {
        try (var stream = DuplexStream.open(client.channel(), ResponseLength.of(WatchGrpc.getWatchMethod()))) {
            for (int i = 0; i < watches; i++) stream.send(create);
            Await.pollSlowly("the watches catch up", () -> {
                stream.closeStatus().ifPresent(status -> {
                    throw status.asRuntimeException();
                });
                return Optional.of(stream.count()).filter(count -> count >= 2 * watches);
            });
        }
    }

    /** Puts new values of about 1 kB, and returns the last revision. */
    private static long fill(String prefix, int keys) {
        var value = bytes(UUID.randomUUID().toString().repeat(28));
        long revision = 0;
        try (var client = cluster.leader().connect()) {
            for (int first = 0; first < keys; first += KEYS_PER_TXN) {
                var txn = TxnRequest.newBuilder();
                for (int i = first; i < first + KEYS_PER_TXN; i++) {
                    txn.addSuccessBuilder()
                            .getRequestPutBuilder()
                            .setKey(bytes(prefix + i))
                            .setValue(value);
                }
                revision = Await.retry("the keys are put", () -> client.call(KVGrpc.getTxnMethod(), txn.build()))
                        .getHeader()
                        .getRevision();
            }
        }
        return revision;
    }
}

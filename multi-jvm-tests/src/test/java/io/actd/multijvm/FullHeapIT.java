package io.actd.multijvm;

import static io.actd.multijvm.client.EtcdClient.bytes;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.collect.EnumMultiset;
import com.google.common.collect.Multiset;
import io.actd.multijvm.client.Await;
import io.actd.multijvm.client.EtcdClient;
import io.actd.multijvm.cluster.ScrapedMetrics;
import io.actd.multijvm.server.ExternalCommand;
import io.actd.multijvm.server.Members;
import io.actd.multijvm.server.ServerProcess;
import io.actd.multijvm.server.Servers;
import io.actd.protocol.api.AlarmRequest;
import io.actd.protocol.api.DefragmentRequest;
import io.actd.protocol.api.DeleteRangeRequest;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.LeaseGrantRequest;
import io.actd.protocol.api.LeaseGrpc;
import io.actd.protocol.api.MaintenanceGrpc;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.RequestOp;
import io.actd.protocol.api.TxnRequest;
import io.actd.testkit.TestSize;
import io.actd.testkit.check.KeyRange;
import io.grpc.StatusRuntimeException;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Members with the heap of a 256 MiB container stop accepting keys before it is full, and keep working at that limit.
 */
@Tag("slow")
class FullHeapIT {
    /** The C2 compiler pays off only with millions of keys. */
    private static final Map<String, String> SMALL_HEAP = JavaOptions.environment(
            "-XX:+UseSerialGC -Xmn32m -Xmx128m -XX:SurvivorRatio=2 -XX:TieredStopAtLevel=" + TestSize.of(1, 4));

    private static final String MEBIBYTE = "v".repeat(1 << 20);
    private static final long LEASE = 0x7123456789abcdefL;

    /** An estimate of the heap that a key takes beside its own bytes. */
    private static final int BYTES_PER_KEY = 50;

    enum Shape {
        SHORT_KEYS(2, 128, 0, i -> "k" + Integer.reverse(i)),
        LEASED_KEYS(2, 128, LEASE, i -> "key/" + (10_000_000 + i)),
        LONG_KEYS(35, 128, 0, i -> i + "k".repeat(2_000)),
        HUGE_LEASED_KEYS(35, 1, LEASE, i -> "k".repeat(500_000) + i),
        MANY_REVISIONS(2, 128, 0, i -> "k" + i % 128),
        REWRITTEN_LONG_KEYS(14, 128, 0, i -> (i / 3_000 / 3 * 3_000 + i % 3_000) + "k".repeat(2_000));

        @SuppressWarnings("ImmutableEnumChecker") // a pure function
        private final IntFunction<String> key;

        /** Its part of a heap that several shapes share. Small keys get little, because they take long to fill it. */
        private final int weight;

        private final int putsPerTxn;
        private final long lease;

        Shape(int weight, int putsPerTxn, long lease, IntFunction<String> key) {
            this.weight = weight;
            this.putsPerTxn = putsPerTxn;
            this.lease = lease;
            this.key = key;
        }

        /** Returns the transaction with this number, counted from 0. No two shapes have a key in common. */
        TxnRequest txn(int number) {
            var txn = TxnRequest.newBuilder();
            for (int i = number * putsPerTxn; i < (number + 1) * putsPerTxn; i++) {
                var put = PutRequest.newBuilder().setKey(bytes(name().substring(0, 2) + key.apply(i)));
                txn.addSuccess(RequestOp.newBuilder().setRequestPut(put.setLease(lease)));
            }
            return txn.build();
        }
    }

    @RegisterExtension
    final Servers servers = new Servers();

    /** Counts the transactions of each shape. */
    private final Multiset<Shape> txns = EnumMultiset.create(Shape.class);

    /** The shapes share one heap. At full size, each shape fills a heap alone. */
    static Stream<List<Shape>> shapes() {
        return TestSize.of(
                Stream.of(List.of(Shape.values())), Stream.of(Shape.values()).map(List::of));
    }

    @ParameterizedTest
    @MethodSource("shapes")
    void fullCluster_survivesSnapshotRestartBackupAndDelete(List<Shape> shapes) {
        // Without a limit on the segments, the leader of a large store would keep its log for the stopped follower.
        var cluster = Members.start(servers, SMALL_HEAP, 3, "--snapshot-catchup-entries=10", "--max-wals=1");
        var leader = cluster.leader();
        var follower = cluster.follower();
        try (var client = leader.connect()) {
            var grant = LeaseGrantRequest.newBuilder().setID(LEASE).setTTL(36_000);
            client.call(LeaseGrpc.getLeaseGrantMethod(), grant.build());
            fillNineTenths(leader, shapes);
            cluster.awaitEqualHashes();
            follower.kill9();
            writeTwoWalSegments(client);
            fillUntilRejected(leader, shapes.getLast());
        }
        if (shapes.equals(List.of(Shape.LEASED_KEYS))) {
            int keys = txns.size() * Shape.LEASED_KEYS.putsPerTxn;
            assertTrue(keys > 1_000_000, keys + " keys");
        }
        restart(List.of(follower));
        follower.log().await("applied snapshot", Await.TIMEOUT);
        cluster.awaitEqualHashes();

        // The small size has only the restart of the follower.
        var restarted = TestSize.of(List.<ServerProcess>of(), cluster.members());
        restarted.forEach(ServerProcess::kill9);
        restart(restarted);
        try (var client = follower.connect()) {
            client.call(MaintenanceGrpc.getDefragmentMethod(), DefragmentRequest.getDefaultInstance());
        }
        var snapshot = servers.newDirectory().resolve("snapshot.db").toString();
        run("../bin/actdctl", "--endpoints", follower.endpoint(), "snapshot", "save", snapshot);
        run("../bin/actdutl", "snapshot", "restore", snapshot, "--data-dir", snapshot + ".restored");
        deleteAllAndWriteAgain(cluster);
    }

    /** Loading a full store, and then a snapshot, can take longer than {@link ServerProcess#awaitReady} waits. */
    private static void restart(List<ServerProcess> members) {
        members.forEach(ServerProcess::relaunch);
        for (var member : members) {
            Await.pollSlowly("a restart", () -> {
                assertTrue(member.isAlive());
                return member.status();
            });
        }
    }

    /**
     * Makes the leader release the segments that a stopped follower needs. The delete of an absent key takes room in
     * the WAL, but none in the store.
     */
    private static void writeTwoWalSegments(EtcdClient client) {
        int values = TestSize.of(10, 150);
        for (int i = 0; i < values; i++) Await.retry("a put", () -> client.put("large", MEBIBYTE));
        for (int i = values; i < 150; i++) Await.retry("a delete", () -> client.delete(MEBIBYTE));
    }

    private void fillNineTenths(ServerProcess member, List<Shape> shapes) {
        int allWeights = shapes.stream().mapToInt(shape -> shape.weight).sum();
        double part = 0;
        for (var shape : shapes) {
            part += 0.9 * shape.weight / allWeights;
            fill(member, shape, part);
        }
    }

    /** Writes until that part of the limit is used. A scrape is expensive, so one follows each megabyte of heap. */
    private void fill(ServerProcess member, Shape shape, double part) {
        int bytesPerTxn = shape.putsPerTxn * (shape.key.apply(0).length() + BYTES_PER_KEY);
        try (var client = member.connect()) {
            do {
                for (int bytes = 0; bytes < 1_000_000; bytes += bytesPerTxn) write(client, shape);
            } while (used(member) < part);
        }
    }

    private void fillUntilRejected(ServerProcess member, Shape shape) {
        try (var client = member.connect()) {
            var rejection = assertThrows(StatusRuntimeException.class, () -> {
                while (true) write(client, shape);
            });
            assertEquals(
                    "etcdserver: mvcc: database space exceeded",
                    rejection.getStatus().getDescription());
        }
        assertEquals(1, used(member), 0.05);
        member.log().await("have filled their part of the heap", Await.TIMEOUT);
    }

    private void write(EtcdClient client, Shape shape) {
        var txn = shape.txn(txns.count(shape));
        Await.retry("a transaction", () -> client.call(KVGrpc.getTxnMethod(), txn));
        txns.add(shape);
    }

    private static double used(ServerProcess member) {
        var metrics = ScrapedMetrics.await(member);
        return metrics.value("actd_memory_held_bytes{holder=\"state\"}").orElseThrow()
                / metrics.value("actd_memory_limit_bytes{holder=\"state\"}").orElseThrow();
    }

    private static void deleteAllAndWriteAgain(Members<ServerProcess> cluster) {
        try (var client = cluster.leader().connect()) {
            var all = DeleteRangeRequest.newBuilder().setKey(KeyRange.ZERO).setRangeEnd(KeyRange.ZERO);
            var deleted = Await.retry("the delete", () -> client.call(KVGrpc.getDeleteRangeMethod(), all.build()));
            client.compact(deleted.getHeader().getRevision());
            // The tombstones at the compacted revision stay until the next compaction.
            for (var member : cluster.members()) Await.until("room for writes", () -> used(member) < 0.5);
            var alarms = MaintenanceGrpc.getAlarmMethod();
            for (var alarm :
                    client.call(alarms, AlarmRequest.getDefaultInstance()).getAlarmsList()) {
                var disarm = AlarmRequest.newBuilder().setAction(AlarmRequest.AlarmAction.DEACTIVATE);
                client.call(
                        alarms,
                        disarm.setMemberID(alarm.getMemberID())
                                .setAlarm(alarm.getAlarm())
                                .build());
            }
            client.put("key", "value");
            client.compact(deleted.getHeader().getRevision() + 1);
            for (var member : cluster.members()) Await.until("free memory", () -> used(member) < 0.01);
        }
        cluster.awaitEqualHashes();
        assertEquals(cluster.members(), cluster.running());
    }

    private static void run(String... command) {
        var result = ExternalCommand.run(List.of(command), Map.of("JAVA_TOOL_OPTIONS", "-Xmx128m"), "");
        assertEquals(0, result.exitCode(), result.all());
    }
}

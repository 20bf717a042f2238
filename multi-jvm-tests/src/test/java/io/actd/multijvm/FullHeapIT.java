package io.actd.multijvm;

import static io.actd.multijvm.client.EtcdClient.bytes;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.multijvm.client.Await;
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
import io.actd.testkit.check.KeyRange;
import io.grpc.StatusRuntimeException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntFunction;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Members with the heap of a 256 MiB container stop accepting keys before it is full, and keep working at that limit.
 */
@Tag("rotating")
class FullHeapIT {
    private static final Map<String, String> SMALL_HEAP =
            Map.of("ACTD_JAVA_OPTS", "-XX:+UseSerialGC -Xmn32m -Xmx128m -XX:SurvivorRatio=2");
    private static final long LEASE = 0x7123456789abcdefL;

    enum Shape {
        SHORT_KEYS(128, 0, i -> "k" + Integer.reverse(i)),
        LEASED_KEYS(128, LEASE, i -> "key/" + (10_000_000 + i)),
        LONG_KEYS(128, 0, i -> i + "k".repeat(2_000)),
        HUGE_LEASED_KEYS(1, LEASE, i -> "k".repeat(500_000) + i),
        MANY_REVISIONS(128, 0, i -> "k" + i % 128),
        REWRITTEN_LONG_KEYS(128, 0, i -> (i / 3_000 / 3 * 3_000 + i % 3_000) + "k".repeat(2_000));

        @SuppressWarnings("ImmutableEnumChecker") // a pure function
        private final IntFunction<String> key;

        private final int putsPerTxn;
        private final long lease;

        Shape(int putsPerTxn, long lease, IntFunction<String> key) {
            this.putsPerTxn = putsPerTxn;
            this.lease = lease;
            this.key = key;
        }
    }

    @RegisterExtension
    final Servers servers = new Servers();

    private final AtomicInteger puts = new AtomicInteger();

    @Test
    void memberFullOfLongKeys_restartsAndAcceptsWritesAfterCompaction() {
        var cluster = Members.start(servers, SMALL_HEAP, 1);
        var member = cluster.member(0);
        fill(member, Shape.LONG_KEYS, 1);
        member.kill9();
        member.restart();
        deleteAllAndWriteAgain(cluster);
    }

    @ParameterizedTest
    @EnumSource
    void fullCluster_survivesSnapshotRestartBackupAndDelete(Shape shape) {
        var cluster = Members.start(servers, SMALL_HEAP, 3, "--snapshot-catchup-entries=10");
        var leader = cluster.leader();
        var follower = cluster.follower();
        try (var client = leader.connect()) {
            var grant = LeaseGrantRequest.newBuilder().setID(LEASE).setTTL(36_000);
            client.call(LeaseGrpc.getLeaseGrantMethod(), grant.build());
            fill(leader, shape, 0.9);
            cluster.awaitEqualHashes();
            follower.kill9();
            // Enough for the leader to release the WAL segments that the follower needs.
            for (int i = 0; i < 150; i++) Await.retry("a put", () -> client.put("large", "v".repeat(1 << 20)));
            fill(leader, shape, 1);
        }
        if (shape == Shape.LEASED_KEYS) assertTrue(puts.get() > 1_000_000, puts + " keys");
        restart(List.of(follower));
        cluster.awaitEqualHashes();
        follower.log().await("applied snapshot", Await.TIMEOUT);

        cluster.members().forEach(ServerProcess::kill9);
        restart(cluster.members());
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

    /** Writes until that part of the limit is used; for 1, until the member reports that it is full. */
    private void fill(ServerProcess member, Shape shape, double part) {
        try (var client = member.connect()) {
            for (int txns = 0;
                    part == 1 || txns % (shape.putsPerTxn == 1 ? 1 : 4) != 0 || used(member) < part;
                    txns++) {
                var txn = TxnRequest.newBuilder();
                for (int i = 0; i < shape.putsPerTxn; i++) {
                    var put = PutRequest.newBuilder().setKey(bytes(shape.key.apply(puts.get() + i)));
                    txn.addSuccess(RequestOp.newBuilder().setRequestPut(put.setLease(shape.lease)));
                }
                client.call(KVGrpc.getTxnMethod(), txn.build());
                puts.addAndGet(shape.putsPerTxn);
            }
        } catch (StatusRuntimeException e) {
            assertEquals(
                    "etcdserver: mvcc: database space exceeded", e.getStatus().getDescription());
            assertEquals(1, used(member), 0.05);
            member.log().await("have filled their part of the heap", Await.TIMEOUT);
        }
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

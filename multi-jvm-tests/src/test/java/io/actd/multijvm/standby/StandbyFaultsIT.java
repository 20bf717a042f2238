package io.actd.multijvm.standby;

import static io.actd.multijvm.client.EtcdClient.bytes;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.actd.multijvm.client.Await;
import io.actd.multijvm.server.Members;
import io.actd.multijvm.server.ServerProcess;
import io.actd.multijvm.server.ServerUnderTest;
import io.actd.multijvm.server.Servers;
import io.actd.persistence.testkit.FailpointSchedule;
import io.actd.protocol.api.DeleteRangeRequest;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RangeResponse;
import io.actd.protocol.extension.StandbyChangeRequest.Action;
import io.actd.protocol.extension.StandbyState.Phase;
import io.actd.testkit.TcpProxy;
import io.actd.testkit.TestSize;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Sources that are hard to follow, or cannot be followed. */
@Tag("slow")
class StandbyFaultsIT extends StandbyTestBase {
    @Test
    void sourceWithAnotherHistory_stopsTheStandbyUntilItIsSeededAgain() throws IOException {
        withoutSecurity();
        var etcd = startSource(ServerUnderTest.ETCD, 1);
        try (var link = new TcpProxy(urls(source))) {
            etcd.put("a", "old");
            var snapshot = snapshot(etcd);
            startStandby(1, "--standby-of=" + via(link), "--standby-hash-interval=2s");
            etcd.put("a", "1");
            etcd.put("b", "1");

            // Only the hash can tell, because the last revision is the same.
            diverge(link, "has the hash", () -> {
                restoreSource(snapshot, "");
                etcd.put("a", "2");
                etcd.put("b", "1");
            });
            diverge(link, "its revision 4 differs", () -> {
                restoreSource(snapshot, "");
                for (int i = 0; i < 5; i++) etcd.put("c", "1");
            });
            diverge(link, "has gone back", () -> restoreSource(snapshot, ""));
            diverge(link, "has compacted", () -> restoreSource(snapshot, " --bump-revision=1000 --mark-compacted"));
            diverge(link, "was replaced", () -> restoreSource(snapshot, " --initial-cluster-token=other"));

            // The standby no longer has the events of its last revision, and the source has passed that again.
            var beforeCompaction = snapshot(etcd);
            try (var client = etcd.connect()) {
                long revision = client.delete("a").getHeader().getRevision();
                awaitEqualContents(); // a compaction of a revision that the standby lacks would stop it
                client.compact(revision);
            }
            stopStandby(link, "no longer has its compaction", () -> {
                restoreSource(beforeCompaction, " --initial-cluster-token=other");
                for (int i = 0; i < 5; i++) etcd.put("c", "1");
            });
            fails("standby-stopped", actdctl(standby.member(0), "doctor"));
            succeeds(actdctl(standby.member(0), "standby reseed"));
            awaitPhase(Phase.FOLLOWING);
        }
    }

    private void restoreSource(Path snapshot, String flags) {
        var etcd = source.member(0);
        etcd.kill9();
        Servers.delete(etcd.config().dataDir());
        restore(snapshot, etcd.config(), flags);
        etcd.restart();
    }

    private void diverge(TcpProxy link, String reason, Runnable change) throws IOException {
        stopStandby(link, reason, change);
        change(standby.member(0), Action.RESEED);
        awaitPhase(Phase.FOLLOWING);
    }

    private void stopStandby(TcpProxy link, String reason, Runnable change) throws IOException {
        awaitEqualContents();
        var before = Contents.of(standby.member(0));
        link.rejectConnections();
        change.run();
        link.acceptConnections();
        assertContains(reason, awaitPhase(Phase.STOPPED).getState().getProblem());
        assertEquals(before, Contents.of(standby.member(0)));
        fails("its phase is stopped", () -> change(standby.member(0), Action.PROMOTE));
        fails("the source works", () -> promoteByForce(standby.member(0)));
    }

    @Test
    void sourceIsDownAtFirstAndCompactsDuringAnInterruptedSeeding_copyIsEqual() {
        withoutSecurity();
        var etcd = startSource(ServerUnderTest.ETCD, 1);
        try (var client = etcd.connect()) {
            fill(client, 20_000, 100, 1000);
        }
        etcd.kill9();
        var config = configureStandby(1, Map.of()).getFirst();
        var slowDisk = FailpointSchedule.environment("wal-in-sync=sleep(200)");
        standby = Members.start(servers, List.of(config.withEnvironment(slowDisk)));
        var actd = standby.member(0);
        awaitStatus("the problem", status -> !status.getState().getProblem().isEmpty());
        fails("standby-seeding", actdctl(actd, "doctor"));

        try (var client = etcd.restart().connect()) {
            Await.until("a part is copied", () -> actd.puts() > 10);
            actd.kill9();
            assertFalse(actd.log().tail(100).contains("is following"));
            client.delete("key/00000001");
            client.put("key/00000002", "updated");
            client.delete("key/00000003");
            client.compact(
                    client.put("key/00000003", "created again").getHeader().getRevision());
            client.put("key/00000001", "created after the compaction");
            client.delete("key/00000004");
            client.put("later", "");
            startStandby(List.of(config));
            awaitEqualContents();
            try (var copy = standby.member(0).connect()) {
                long compacted = client.hashKv(0).getCompactRevision();
                assertEquals(19_999, copy.all(compacted).getCount());
            }
        }
    }

    @Test
    void narrowOrSilentLink_onlyDelaysTheStandby() throws IOException {
        var etcd = startSource(ServerUnderTest.ETCD, 1);
        var link = new AtomicReference<>(new TcpProxy.Link());
        try (var proxy = new TcpProxy(urls(source), socket -> Optional.of(new TcpProxy.Route(link.get(), link.get())));
                var client = etcd.connect()) {
            link.get().shape(Duration.ofMillis(30), 500_000);
            fill(client, 100, 100, 3000);
            var actd = startStandby(1, "--standby-of=" + via(proxy));
            actd.log().await("downloading a snapshot of the source: ", Await.TIMEOUT);
            // This revision takes longer than the timeouts of a call and of a silent watch.
            fill(client, 100, 100, TestSize.of(4_000, 10_000));
            awaitEqualContents();
            link.getAndSet(new TcpProxy.Link()).block(); // the open connections never deliver anything again
            client.put("a", "1");
            awaitStatus("a lag", status -> status.getLagMillis() > 3000);
            awaitEqualContents();
        }
    }

    @Test
    void deleteOfManyKeysAndLargeBacklog_fitASmallHeap() throws IOException {
        withoutSecurity();
        int keys = TestSize.of(50_000, 1_000_000);
        int backlogMegabytes = TestSize.of(140, 200);
        var etcd = startSource(
                ServerUnderTest.ETCD, 1, "--max-txn-ops=10000", "--unsafe-no-fsync", "--election-timeout=10000");
        try (var link = new TcpProxy(urls(source));
                var client = etcd.connect()) {
            fill(client, keys, 10_000, 0);
            var actd = startStandby(configureStandby(1, SMALL_HEAP, "--standby-of=" + via(link)));
            var all = RangeRequest.newBuilder()
                    .setKey(bytes("key/"))
                    .setRangeEnd(bytes("key0"))
                    .setCountOnly(true)
                    .setSerializable(true)
                    .build();
            client.send(
                    KVGrpc.getDeleteRangeMethod(),
                    DeleteRangeRequest.newBuilder()
                            .setKey(all.getKey())
                            .setRangeEnd(all.getRangeEnd())
                            .build());
            assertEquals(0, poll("the delete", () -> actd.tryCall(KVGrpc.getRangeMethod(), all)
                    .map(RangeResponse::getCount)
                    .filter(count -> count != keys)));
            long revision = etcd.put("a", "1").getHeader().getRevision();
            awaitPuts(actd, revision - 1);
            link.rejectConnections();
            // etcd sends these in one message, which is larger than the heap.
            fill(client, backlogMegabytes, 1, 1_000_000);
            link.acceptConnections();
            awaitPuts(actd, revision + backlogMegabytes - 1);
            awaitEqualContents();
        }
    }

    private static void awaitPuts(ServerProcess member, long puts) {
        Await.count("revisions", puts, () -> {
            Await.elapse(POLL_INTERVAL);
            return member.puts();
        });
    }
}

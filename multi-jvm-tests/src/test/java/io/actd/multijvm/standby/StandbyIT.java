package io.actd.multijvm.standby;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.actd.multijvm.client.Await;
import io.actd.multijvm.server.Members;
import io.actd.multijvm.server.ServerProcess;
import io.actd.multijvm.server.ServerUnderTest;
import io.actd.protocol.extension.StandbyChangeRequest.Action;
import io.actd.protocol.extension.StandbyState.Phase;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What {@code docs/operations/standby.md} promises while nothing fails. */
@Tag("slow")
class StandbyIT extends StandbyTestBase {
    private static final long TTL_SECONDS = 6;

    @Test
    void standbyOfEtcd_servesReadsAndTakesOver() throws Exception {
        var etcd = startSource(ServerUnderTest.ETCD, 1);
        try (var old = etcd.connect();
                var renewals = Executors.newSingleThreadScheduledExecutor()) {
            fill(old, 2000, 100, 100);
            old.compact(old.delete("key/00000007").getHeader().getRevision());
            var actd = startStandby(1, "--auto-compaction-retention=1s");
            try (var client = actd.connect();
                    var watch = client.watch()) {
                long first = old.put("a", "first").getHeader().getRevision();
                watch.createForAll(first);
                for (int i = 0; i < 50; i++) {
                    old.put("a", "" + i);
                    assertEquals("" + i, actd.get("a"));
                }
                putLeased(old, "stays", 1, TTL_SECONDS);
                renewals.scheduleWithFixedDelay(() -> old.keepAliveOnce(1), 0, 200, TimeUnit.MILLISECONDS);
                putLeased(old, "leaves", 2, TTL_SECONDS);
                var leaves = renewals.scheduleWithFixedDelay(() -> old.keepAliveOnce(2), 0, 200, TimeUnit.MILLISECONDS);
                fails("write to its source " + urls(source), () -> client.put("a", "b"));
                fails("is a standby", etcdctl(actd, "lease keep-alive --once 1"));
                awaitEqualContents();
                awaitStatus("equal hashes", status -> status.getState().getVerifiedRevision() > 0);
                assertContains("Lag:      0 revisions", succeeds(actdctl(actd, "standby status")));
                assertMetricsOfTheAlertsExist();
                old.put("a", "last");

                assertContains("accepts writes", succeeds(actdctl(actd, "standby promote --ignore-clients")));
                fails("corrupt", () -> old.put("a", "lost"));
                assertEquals("last", actd.get("a"));
                long last = client.put("a", "new").getHeader().getRevision();
                Await.until("one event for each revision", () -> watch.events(0).size() == last - first + 1);

                // Neither lease is renewed here, but the holder of one still renews it on the fenced source.
                leaves.cancel(false);
                Await.until(
                        "the abandoned lease expires",
                        () -> client.get("leaves").getCount() == 0);
                assertEquals(1, client.get("stays").getCount());
                fails("standby-unfinished", actdctl(actd, "doctor"));
                fails("still accepts connections", () -> change(actd, Action.FINISH));
                fails("its phase is promoted", () -> change(actd, Action.ABORT));
                renewals.shutdownNow();
                etcd.kill9();
                succeeds(actdctl(actd, "standby finish"));
                Await.until("the other lease expires", () -> client.get("stays").getCount() == 0);
            }
        }
        assertRestoredSnapshotIgnoresTheFlags(standby.member(0));
    }

    private void assertRestoredSnapshotIgnoresTheFlags(ServerProcess finished) {
        var snapshot = snapshot(finished);
        finished.kill9();
        source.member(0).relaunch();
        var missing = "--standby-password-file=" + servers.newDirectory().resolve("missing");
        var restored =
                configureStandby(1, Map.of(), "--standby-user=copier", missing).getFirst();
        succeeds("../bin/actdutl snapshot restore " + snapshot + restoreFlags(restored));
        source.member(0).awaitReady();
        standby = Members.start(servers, List.of(restored));
        awaitPhase(Phase.FINISHED);
        standby.member(0).put("a", "restored");
    }

    private void assertMetricsOfTheAlertsExist() throws IOException {
        var metrics = succeeds(curl(standby.member(0), "/metrics"));
        assertContains("actd_standby_phase{phase=\"following\"} 1", metrics);
        var names = Pattern.compile("actd_standby_\\w+")
                .matcher(Files.readString(Path.of("../deploy/helm/actd/monitoring/alerts.yaml")))
                .results()
                .toList();
        assertFalse(names.isEmpty());
        names.forEach(name -> assertContains("# TYPE " + name.group() + " gauge", metrics));
    }
}

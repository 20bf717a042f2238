package io.actd.actors.watch;

import static io.actd.actors.watch.WatchClient.watch;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.protocol.EtcdError;
import io.actd.protocol.api.WatchRequest;
import io.actd.protocol.api.WatchResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Spec W-25 to W-35: what cancels watches and streams, and what does not. */
class WatchCancellationTest {
    private final ManualExecutor disk = new ManualExecutor();
    private final WatchFixture fixture = new WatchFixture(WatchFixture.SETTINGS, disk);
    private final WatchClient client = fixture.open();

    @AfterEach
    void close() {
        fixture.close();
    }

    private static WatchResponse compacted(long id, long revision) {
        return WatchResponse.newBuilder()
                .setHeader(WatchFixture.header(0))
                .setWatchId(id)
                .setCanceled(true)
                .setCompactRevision(revision)
                .build();
    }

    @Test
    void cancel_getsOneResponseAndNoMoreEvents() { // spec W-27
        client.created(watch("k"));
        fixture.put("k", "1");
        client.expect(0, "PUT k@2");
        client.cancel(0);
        assertEquals(
                WatchResponse.newBuilder()
                        .setHeader(WatchFixture.header(2))
                        .setCanceled(true)
                        .build(),
                client.next());
        fixture.put("k", "2");
        client.cancel(0);
        client.cancel(77);
        client.expectNothing();
    }

    @Test
    void cancelDuringCatchUp_stopsIt() { // spec W-27
        fixture.puts(5);
        client.created(watch("k", "l").setStartRevision(1));
        var reading = disk.take();
        client.cancel(0);
        assertTrue(client.next().getCanceled());
        reading.run();
        client.expectNothing();
        fixture.awaitCounts(0, 0, 1);
    }

    @Test
    void compactionDuringCatchUp_cancelsOnlyAffectedWatches() { // spec W-25, track record W4
        fixture.puts(9);
        client.created(watch("k", "l").setStartRevision(3));
        var early = disk.take();
        client.created(watch("k", "l").setStartRevision(8));
        fixture.compact(8);
        early.run();
        assertEquals(compacted(0, 8), client.next());
        disk.runOne();
        assertEquals(3, client.eventsUpTo(10).size());
    }

    @Test
    void watchCompacted_idIsFreeAndCancelIsIgnored() { // spec W-26
        disk.release();
        fixture.puts(9);
        fixture.compact(8);
        client.created(watch("k", "l").setWatchId(5).setStartRevision(3));
        assertEquals(compacted(5, 8), client.next());
        client.cancel(5);
        client.created(watch("k", "l").setWatchId(5));
        client.requestProgress();
        assertEquals(-1, client.next().getWatchId());
    }

    @Test
    void syncedWatch_isUnaffectedByCompaction() { // spec W-25
        client.created(watch("k", "l"));
        fixture.puts(5);
        fixture.compact(6);
        fixture.removeCompacted();
        assertEquals(5, client.eventsUpTo(6).size());
        fixture.puts(1);
        client.eventsUpTo(7);
    }

    @Test
    void snapshotInstalled_watchesCatchUp() { // spec W-31, track record W1, W2
        disk.release();
        client.created(watch("k", "l"));
        client.created(watch("k", "l").setStartRevision(9));
        fixture.puts(2);
        client.eventsUpTo(3);
        fixture.holdBack();
        fixture.puts(4);
        fixture.restore();
        assertEquals(4, client.eventsUpTo(7).size());
        client.requestProgress();
        client.expectNothing(); // the other watch waits for a future revision
        fixture.puts(2);
        var later = new ArrayList<String>();
        while (later.size() < 3) {
            var response = client.next();
            WatchClient.texts(response).forEach(text -> later.add(response.getWatchId() + " " + text));
        }
        assertTrue(later.contains("1 PUT k1@9"), later::toString);
        client.expectNothing();
    }

    @Test
    void snapshotReportedAfterFirstStream_changesNothing() { // spec W-31
        client.close();
        fixture.awaitCounts(0, 0, 0);
        disk.release();
        fixture.holdBack();
        fixture.puts(3);
        long installed = fixture.store.revision();
        fixture.puts(2);
        var first = fixture.open();
        first.created(watch("k", "l"));
        first.requestProgress();
        assertEquals(6, first.next().getHeader().getRevision()); // the hub has read the store's revision
        fixture.restored(installed);
        fixture.publish();
        fixture.puts(1);
        assertEquals(1, first.eventsUpTo(7).size());
    }

    @Test
    void compactedSnapshotInstalled_cancelsLaggingWatches() { // spec W-31, W-25
        disk.release();
        client.created(watch("k", "l"));
        fixture.holdBack();
        fixture.puts(6);
        fixture.compact(6);
        fixture.restore();
        assertEquals(compacted(0, 6), client.next());
    }

    @Test
    void closedRpc_leavesNothing() throws InterruptedException { // spec W-33
        client.created(watch("k"));
        fixture.awaitCounts(1, 0, 1);
        client.close();
        fixture.awaitCounts(0, 0, 0);
        assertNull(client.failures.poll(0, TimeUnit.SECONDS));
    }

    @Test
    void hubStops_failsRpcWithRetryableError() throws InterruptedException { // spec W-33
        client.created(watch("k"));
        fixture.stopHub();
        assertEquals(EtcdError.STOPPED, client.failures.poll(60, TimeUnit.SECONDS));
    }

    @Test
    void streamFails_failsOnlyItsRpc() throws InterruptedException {
        var other = fixture.open();
        other.created(watch("k"));
        client.tell(new WatchStream.Request(WatchRequest.getDefaultInstance(), () -> {
            throw new IllegalStateException("injected callback failure");
        }));
        assertEquals(EtcdError.STOPPED, client.failures.poll(60, TimeUnit.SECONDS));
        fixture.put("k", "1");
        other.expect(0, "PUT k@2");
        fixture.awaitCounts(1, 0, 1);
    }

    @Test
    void compactedStartRevision_isAcceptedOnlyForAKeyThatHasNotChanged() { // spec W-39
        disk.release();
        fixture.put("quiet", "1");
        fixture.put("deleted", "1");
        long start = fixture.put("changed", "1");
        fixture.delete("deleted");
        fixture.compact(fixture.put("other", "1"));
        fixture.removeCompacted();
        fixture.put("quiet", "2");

        client.created(watch("quiet").setStartRevision(start));
        client.expect(0, "PUT quiet@7");
        for (var watch : List.of(watch("changed"), watch("deleted"), watch("quiet", "z"))) {
            long id = client.created(watch.setStartRevision(start)).getWatchId();
            assertEquals(compacted(id, 6), client.next());
        }
    }
}

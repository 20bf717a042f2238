package io.actd.actors.watch;

import static io.actd.actors.watch.WatchClient.watch;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.actd.protocol.api.WatchResponse;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Spec W-20 to W-24. */
class WatchProgressTest {
    /** The longest period: with all of the jitter. */
    private static final Duration PERIOD = WatchFixture.PROGRESS.plus(WatchFixture.PROGRESS.dividedBy(10));

    private final ManualExecutor disk = new ManualExecutor();
    private final WatchFixture fixture = new WatchFixture(WatchFixture.SETTINGS, disk);
    private final WatchClient client = fixture.open();

    @AfterEach
    void close() {
        fixture.close();
    }

    private static WatchResponse progress(long id, long revision) {
        return WatchResponse.newBuilder()
                .setHeader(WatchFixture.header(revision))
                .setWatchId(id)
                .build();
    }

    @Test
    void idleWatch_isNotifiedEachIntervalIfRequested() { // spec W-21, W-22, track record W10
        client.created(watch("a").setProgressNotify(true));
        client.created(watch("a"));
        fixture.puts(3);
        fixture.time.timePasses(PERIOD);
        assertEquals(progress(0, 4), client.next());
        fixture.puts(1);
        fixture.time.timePasses(PERIOD);
        assertEquals(progress(0, 5), client.next());
        client.expectNothing();
    }

    @Test
    void intervalNotElapsed_sendsNoNotification() { // spec W-21
        client.created(watch("a").setProgressNotify(true));
        fixture.time.timePasses(WatchFixture.PROGRESS.minusMillis(1));
        client.expectNothing();
    }

    @Test
    void watchWithEvents_isNotifiedOneIntervalLater() { // spec W-21
        client.created(watch("a").setProgressNotify(true));
        fixture.put("a", "1");
        client.expect(0, "PUT a@2");
        fixture.time.timePasses(PERIOD);
        client.expectNothing();
        fixture.time.timePasses(PERIOD);
        assertEquals(progress(0, 2), client.next());
    }

    @Test
    void futureWatch_isNotNotifiedBeforeItsRevision() { // spec W-22, track record W2
        client.created(watch("a").setStartRevision(3).setProgressNotify(true));
        fixture.time.timePasses(PERIOD);
        client.expectNothing();
        client.requestProgress();
        client.expectNothing();
        fixture.puts(2);
        client.requestProgress();
        assertEquals(progress(-1, 3), client.next());
        fixture.time.timePasses(PERIOD);
        assertEquals(progress(0, 3), client.next());
    }

    @Test
    void unsyncedWatch_isNotNotifiedAndBlocksProgressRequests() { // spec W-22, W-23, track record W3
        fixture.put("a", "1");
        client.created(watch("b").setProgressNotify(true));
        client.created(watch("a").setStartRevision(1).setProgressNotify(true));
        var reading = disk.take();
        fixture.time.timePasses(PERIOD);
        assertEquals(progress(0, 2), client.next());
        client.requestProgress();
        client.expectNothing();
        reading.run();
        client.expect(1, "PUT a@2");
        client.requestProgress();
        assertEquals(progress(-1, 2), client.next());
    }

    @Test
    void progressRequest_respondsAfterAllEarlierEvents() { // spec W-20, W-23, W-24, track record W3
        client.created(watch("k", "l"));
        for (int round = 0; round < 50; round++) {
            fixture.puts(3);
            client.requestProgress();
            long revision = fixture.store.revision();
            assertEquals(3, client.eventsUpTo(revision).size());
            assertEquals(progress(-1, revision), client.next());
        }
    }

    @Test
    void progressRequestWithoutWatches_getsNoResponse() { // spec W-23
        client.requestProgress();
        client.expectNothing();
        client.created(watch("a"));
        client.cancel(0);
        client.next();
        client.requestProgress();
        client.expectNothing();
        fixture.await(() -> client.accepted.get() == 6);
    }

    @Test
    void storeIsAheadOfTheHub_progressFollowsItsEvents() { // spec W-20, W-22
        client.created(watch("k", "l"));
        fixture.holdBack();
        fixture.puts(2);
        client.requestProgress();
        fixture.publish();
        assertEquals(2, client.eventsUpTo(3).size());
        assertEquals(progress(-1, 3), client.next());
    }

    @Test
    void historyIsAheadOfTheHub_progressDoesNotGoBack() { // spec W-22
        fixture.puts(1);
        client.created(watch("k", "l").setStartRevision(2).setProgressNotify(true));
        fixture.holdBack();
        fixture.puts(2);
        disk.take().run();
        assertEquals(3, client.eventsUpTo(4).size());
        client.requestProgress();
        drain(false).join(); // passes through the hub after the request
        fixture.publish();
        assertEquals(progress(-1, 4), client.next());
    }

    @Test
    void compaction_notifiesOnlyQuietWatchesThatAskedForProgress() { // spec W-38
        client.created(watch("a"));
        client.created(watch("b").setProgressNotify(true));
        client.created(watch("a").setProgressNotify(true).setStartRevision(100));
        client.created(watch("a").setProgressNotify(true));
        for (int round = 0; round < 20; round++) {
            long revision = fixture.put("b", "1");
            fixture.compact(revision);
            client.expect(1, "PUT b@" + revision);
            assertEquals(progress(3, revision), client.next());
        }
        client.expectNothing();
    }

    @Test
    void compactionWhileUnsynced_notifiesAfterTheCatchUp() { // spec W-38
        fixture.puts(3);
        client.created(watch("a").setStartRevision(2).setProgressNotify(true));
        var reading = disk.take();
        fixture.compact(2);
        client.created(watch("b")); // passes through the hub after the compaction
        reading.run();
        assertEquals(progress(0, 4), client.next());
    }

    @Test
    void drain_notifiesOnlyWatchesThatAskedForProgressAtTheClientsPace() { // spec W-38
        int watches = 2 * WatchFixture.SETTINGS.queue().responses() + 1;
        for (int i = 0; i < watches; i++) client.created(watch("a").setProgressNotify(true));
        client.created(watch("a"));
        fixture.put("b", "1");

        client.stopReading();
        var drained = drain(false);
        assertFalse(drained.isDone());
        client.startReading();

        assertEquals(watches, drained.join());
        for (int i = 0; i < watches; i++) assertEquals(progress(i, 2), client.next());
    }

    @Test
    void watchFromNowOn_keepsItsStreamUntilItHasHadAnEvent() { // spec W-40
        client.created(watch("a"));
        assertStays();
        client.expect(0, "PUT a@" + fixture.put("a", "1"));
        assertEquals(0, drain(true).join());
    }

    @Test
    void watchWouldResumeAtACompactedRevision_keepsItsStream() { // spec W-39, W-40
        long start = fixture.put("exists", "1") + 1;
        client.created(watch("absent").setStartRevision(start));
        client.created(watch("exists").setStartRevision(start));
        fixture.put("b", "1");
        fixture.compact(fixture.put("b", "2"));
        assertStays();

        client.cancel(0);
        client.next();
        assertEquals(0, drain(true).join());
    }

    private void assertStays() {
        var drained = drain(true);
        client.created(watch("later").setStartRevision(100)); // waits for the decision
        assertFalse(drained.isDone());
    }

    /** Completes with the number of unread responses when the stream may end. */
    private CompletableFuture<Integer> drain(boolean onlyIfResumable) {
        var drained = new CompletableFuture<Integer>();
        client.tell(new WatchStream.Drain(onlyIfResumable, () -> drained.complete(client.inbox.size())));
        return drained;
    }
}

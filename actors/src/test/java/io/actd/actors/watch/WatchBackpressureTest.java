package io.actd.actors.watch;

import static io.actd.actors.watch.WatchClient.watch;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.protocol.api.WatchRequest;
import io.actd.protocol.mvcc.Event;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Spec W-32 and track record W4, W11, W12: slow readers, many watches, many watches created and cancelled. */
class WatchBackpressureTest {
    private final ManualExecutor disk = new ManualExecutor();
    private final WatchFixture fixture = new WatchFixture(WatchFixture.SETTINGS, disk);

    @AfterEach
    void close() {
        fixture.close();
    }

    private static void assertExactly(long from, long to, List<Event> events) {
        var revisions = events.stream().map(e -> e.getKv().getModRevision()).toList();
        var expected = new ArrayList<Long>();
        for (long revision = from; revision <= to; revision++) expected.add(revision);
        assertEquals(expected, revisions);
    }

    @Test
    void slowReader_fallsBehindThenCatchesUp() { // spec W-32
        var slow = fixture.open();
        var fast = fixture.open();
        slow.created(watch("k", "l"));
        fast.created(watch("k", "l"));
        slow.stopReading();
        for (long revision = 1; revision < 1001; revision += 50) {
            fixture.puts(50);
            assertExactly(revision + 1, revision + 50, fast.eventsUpTo(revision + 50));
        }
        fixture.awaitCounts(2, 1, 2);
        disk.release();
        slow.startReading();
        assertExactly(2, 1001, slow.eventsUpTo(1001));
        fixture.awaitCounts(2, 0, 2);
        fixture.puts(1);
        assertEquals(1002, slow.next().getHeader().getRevision()); // live again
    }

    @Test
    void revisionWithOmittedEvents_isReadFromHistory() {
        disk.release();
        var client = fixture.open();
        client.created(watch("k", "l"));
        fixture.holdBack();
        fixture.puts(1);
        fixture.writeOmitted(txn -> txn.put(WatchFixture.bytes("k"), WatchFixture.bytes("v"), 0));
        fixture.puts(1);
        fixture.publish();
        assertExactly(2, 4, client.eventsUpTo(4));
        client.expectNothing();
    }

    @Test
    void slowReader_hasBoundedQueue() { // spec W-32, track record W12
        var slow = fixture.open();
        slow.created(watch("k", "l"));
        slow.stopReading();
        fixture.puts(1000);
        fixture.awaitCounts(1, 1, 1);
        slow.readOnce();
        int first = slow.inbox.size();
        slow.readOnce();
        int both = slow.inbox.size();
        assertTrue(first <= WatchFixture.SETTINGS.queue().responses(), () -> first + " in the first batch");
        assertTrue(both - first <= WatchFixture.SETTINGS.queue().responses(), () -> both + " in two batches");
    }

    @Test
    void manySlowReaders_shareBoundedMemory() {
        var tight = WatchFixture.settings(20 << 20, 2 << 20, Integer.MAX_VALUE);
        var value = "v".repeat(10_000);
        try (var full = new WatchFixture(tight, Runnable::run)) {
            var slow = new ArrayList<WatchClient>();
            for (int i = 0; i < 40; i++) {
                slow.add(full.open());
                slow.getLast().created(watch("k", "l"));
                slow.getLast().stopReading();
            }
            var fast = full.open();
            fast.created(watch("k", "l"));
            for (int i = 0; i < 300; i++) {
                full.put("k", value);
                assertExactly(i + 2, i + 2, fast.eventsUpTo(i + 2));
            }
            full.awaitCounts(41, 40, 41);
            // Beyond the limit, each stream may still hold 4 KiB in a batch and in the queue behind it.
            long max = tight.budget().limitBytes() + 40 * 2 * 4096;
            assertTrue(tight.budget().usedBytes() <= max, () -> tight.budget().usedBytes() + " of " + max);
            for (var client : slow) {
                client.startReading();
                assertExactly(2, 301, client.eventsUpTo(301));
                client.close();
            }
            fast.close();
            full.awaitCounts(0, 0, 0);
            full.await(() -> tight.budget().usedBytes() == 0);
        }
    }

    @Test
    void fullStream_acceptsNoRequests() { // this bounds the responses to requests
        var slow = fixture.open();
        slow.created(watch("k", "l"));
        slow.stopReading();
        fixture.puts(500);
        fixture.awaitCounts(1, 1, 1);
        for (int i = 0; i < 100; i++) slow.create(watch("x"));
        fixture.puts(1);
        // The number of accepted requests depends on how far the stream got with the puts. Never all of them fit.
        int accepted = slow.accepted.get();
        assertTrue(accepted <= 1 + WatchFixture.SETTINGS.queue().responses(), () -> accepted + " requests accepted");
        disk.release();
        slow.startReading();
        fixture.await(() -> slow.accepted.get() == 101);
    }

    @Test
    void eventsDuringCatchUp_areBufferedAndSentAfterIt() { // spec W-14
        var client = fixture.open();
        fixture.puts(10);
        client.created(watch("k", "l").setStartRevision(1));
        var reading = disk.take();
        fixture.puts(10);
        reading.run();
        assertExactly(2, 21, client.eventsUpTo(21));
    }

    @Test
    void tooManyEventsDuringCatchUp_areReadFromHistory() { // the limit for held events
        var client = fixture.open();
        fixture.puts(10);
        client.created(watch("k", "l").setStartRevision(1));
        var reading = disk.take();
        fixture.puts(WatchFixture.SETTINGS.buffer().deliveries() + 500);
        fixture.awaitCounts(1, 1, 1);
        client.requestProgress();
        fixture.await(() -> client.accepted.get() == 2);
        disk.release();
        reading.run();
        assertExactly(2, fixture.store.revision(), client.eventsUpTo(fixture.store.revision()));
        client.expectNothing();
    }

    @Test
    void streamDoesNotAcknowledge_becomesUnsyncedAndCatchesUp() { // spec W-32
        var client = fixture.open();
        client.created(watch("k", "l"));
        // Each put is published as one batch, while a request that waits for this thread keeps the stream busy.
        var gate = new CountDownLatch(1);
        client.tell(new WatchStream.Request(WatchRequest.getDefaultInstance(), () -> awaitQuietly(gate)));
        fixture.puts(WatchFixture.SETTINGS.live().messages() + 200);
        gate.countDown();
        disk.release();
        assertExactly(2, fixture.store.revision(), client.eventsUpTo(fixture.store.revision()));
        fixture.awaitCounts(1, 0, 1);
    }

    private static void awaitQuietly(CountDownLatch gate) {
        try {
            gate.await();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    @Test
    void eightHundredWatchesOnOneStream_nothingIsLost() { // track record W4
        disk.release();
        var client = fixture.open();
        for (int i = 0; i < 800; i++) client.created(watch("k", "l").setPrevKv(i % 2 == 0));
        client.stopReading();
        fixture.puts(20);
        client.startReading();
        var last = new long[800];
        for (long left = 800 * 20; left > 0; ) {
            var response = client.next();
            int id = (int) response.getWatchId();
            for (var event : response.getEventsList()) {
                long revision = event.getKv().getModRevision();
                assertEquals(last[id] == 0 ? 2 : last[id] + 1, revision, () -> "watch " + id);
                last[id] = revision;
                left--;
            }
        }
        client.expectNothing();
    }

    @Test
    void thousandsOfCreationsAndCancels_leaveNothing() { // track record W11
        var client = fixture.open();
        for (int round = 0; round < 100; round++) {
            for (int i = 0; i < 100; i++) {
                client.create(watch("k" + i, i % 2 == 0 ? "" : "l").setWatchId(1000 + i));
                client.cancel(1000 + i);
            }
            for (int i = 0; i < 200; i++) client.next();
        }
        fixture.awaitCounts(0, 0, 1);
        for (int i = 0; i < 200; i++) {
            var guest = fixture.open();
            guest.created(watch("k", "l"));
            guest.close();
        }
        fixture.awaitCounts(0, 0, 1);
    }

    @Test
    void watchFarBehind_doesNotStarveOthers() { // fairness of catching up
        fixture.puts(4000);
        var client = fixture.open();
        client.created(watch("k", "l").setStartRevision(1));
        client.created(watch("k", "l").setStartRevision(3990));
        disk.release();
        long farEvents = 0;
        for (boolean nearDone = false; !nearDone; ) {
            var response = client.next();
            if (response.getWatchId() == 0) farEvents += response.getEventsCount();
            nearDone = response.getWatchId() == 1;
        }
        assertTrue(farEvents < 4000, "the near one waited for the far one");
    }
}

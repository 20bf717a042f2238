package io.actd.actors.watch;

import static io.actd.actors.watch.WatchClient.watch;
import static io.actd.actors.watch.WatchFixture.bytes;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.WatchCreateRequest.FilterType;
import io.actd.protocol.api.WatchResponse;
import io.actd.protocol.mvcc.Event;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Revisions whose events do not fit into the memory for watches, which is 600 KiB here (spec W-15, W-18, W-36). */
class RevisionFragmenterTest {
    private static final int FRAGMENT_BYTES = 100_000;
    private static final int MAX_RESPONSE_BYTES = 3_000_000;
    private static final KeyRange ALL = KeyRange.of(bytes("k"), bytes("l"));

    private final WatchSettings settings = WatchFixture.settings(10 << 20, FRAGMENT_BYTES, MAX_RESPONSE_BYTES);
    private final WatchFixture fixture = new WatchFixture(settings, Runnable::run);
    private final WatchClient client = fixture.open();

    @AfterEach
    void close() {
        client.close();
        fixture.await(() -> settings.budget().usedBytes() == 0);
        fixture.close();
    }

    private static ByteString key(int i) {
        return bytes("k%05d".formatted(i));
    }

    private void fill(int keys, int valueBytes) {
        var value = ByteString.copyFrom(new byte[valueBytes]);
        fixture.writeOmitted(txn -> IntStream.range(0, keys).forEach(i -> txn.put(key(i), value, 0)));
    }

    private long deleteAll() {
        return fixture.writeOmitted(txn -> txn.delete(ALL));
    }

    private static void assertDeletions(int keys, int previousBytes, List<Event> events) {
        assertEquals(keys, events.size());
        for (int i = 0; i < keys; i++) {
            assertEquals(Event.EventType.DELETE, events.get(i).getType());
            assertEquals(key(i), events.get(i).getKv().getKey());
            assertEquals(previousBytes, events.get(i).getPrevKv().getValue().size());
        }
    }

    @Test
    void manyDeletions_reachMatchingWatchesInOneResponse() {
        fill(10_000, 1);
        client.created(watch("k", "l"));
        client.created(watch("k05000"));
        client.created(watch("k09998", "l"));
        client.created(watch("x", "y"));
        client.created(watch("k", "l").addFilters(FilterType.NODELETE));
        deleteAll();
        var responses = new WatchResponse[3];
        for (int i = 0; i < 3; i++) {
            var next = client.next();
            responses[(int) next.getWatchId()] = next;
        }
        assertDeletions(10_000, 0, responses[0].getEventsList());
        assertEquals(List.of("DELETE k05000@3"), WatchClient.texts(responses[1]));
        assertEquals(List.of("DELETE k09998@3", "DELETE k09999@3"), WatchClient.texts(responses[2]));
        assertEquals(3, client.stored.get());
        fixture.awaitCounts(5, 0, 1);
        client.expectNothing();
    }

    @Test
    void deletionsOfLargeValues_areStreamedFromTheStore() {
        fill(20, 100_000);
        client.created(watch("k", "l").setPrevKv(true));
        fixture.write(txn -> txn.delete(ALL));
        assertDeletions(20, 100_000, client.next().getEventsList());
        client.created(watch("k", "l").setPrevKv(true).setStartRevision(3));
        assertDeletions(20, 100_000, client.next().getEventsList());
        assertEquals(2, client.stored.get());
    }

    @Test
    void fragments_areContiguousAndPrecedeLaterEvents() {
        fill(500, 10_000);
        client.created(watch("k", "l").setPrevKv(true).setFragment(true));
        client.created(watch("x"));
        client.stopReading();
        deleteAll();
        fixture.await(() -> client.stored.get() == 1);
        fixture.put("x", "v");
        client.startReading();
        var events = new ArrayList<Event>();
        WatchResponse fragment;
        do {
            fragment = client.next();
            assertEquals(0, fragment.getWatchId());
            assertTrue(fragment.getSerializedSize() < FRAGMENT_BYTES);
            events.addAll(fragment.getEventsList());
        } while (fragment.getFragment());
        assertDeletions(500, 10_000, events);
        client.expect(1, "PUT x@4");
    }

    @Test
    void revisionThatFitsIntoMemory_isFragmentedLiveAndFromHistory() {
        fill(12, 10_000);
        for (long start : new long[] {0, 3}) {
            client.created(watch("k", "l").setPrevKv(true).setFragment(true).setStartRevision(start));
            if (start == 0) fixture.write(txn -> txn.delete(ALL));
            var first = client.next();
            var last = client.next();
            assertTrue(first.getFragment() && first.getSerializedSize() < FRAGMENT_BYTES);
            assertFalse(last.getFragment());
            assertDeletions(12, 10_000, first.toBuilder().mergeFrom(last).getEventsList());
        }
    }

    @Test
    void pageEndsInsideARevision_revisionArrivesInOneResponse() {
        for (int i = 0; i < 3; i++) fill(6, 10_000);
        client.created(watch("k", "l").setStartRevision(2));
        for (int events = 0; events < 18; ) {
            events += client.next().getEventsCount();
            assertEquals(0, events % 6);
        }
        assertEquals(0, client.stored.get());
        client.expectNothing();
    }

    @Test
    void watchFromTheCompactedRevision_getsItsDeletions() {
        fill(10_000, 1);
        long revision = deleteAll();
        fixture.compact(revision);
        fixture.removeCompacted();
        client.created(watch("k", "l").setStartRevision(revision));
        assertDeletions(10_000, 0, client.next().getEventsList());
    }

    @Test
    void compactionBetweenFragments_waitsForThem() {
        fill(100, 10_000);
        client.created(watch("k", "l").setPrevKv(true).setFragment(true));
        client.stopReading();
        deleteAll();
        fixture.await(() -> client.stored.get() == 1);
        fixture.compact(fixture.put("x", "v"));
        fixture.removeCompacted();
        client.startReading();
        var events = new ArrayList<Event>();
        while (events.size() < 100) events.addAll(client.next().getEventsList());
        assertDeletions(100, 10_000, events);
    }

    @Test
    void compactionBeforeTheTransfer_cancelsTheWatch() { // spec W-25
        fill(100, 10_000);
        client.created(watch("k", "l").setPrevKv(true));
        client.created(watch("k", "l").setPrevKv(true));
        client.stopReading();
        deleteAll();
        fixture.await(() -> client.stored.get() == 1);
        fixture.compact(fixture.put("x", "v"));
        client.startReading();
        assertDeletions(100, 10_000, client.next().getEventsList());
        assertEquals(4, client.next().getCompactRevision());
    }

    @Test
    void responseBeyondTheLimitOfAMessage_cancelsOnlyThatWatch() {
        fill(40, 100_000);
        client.created(watch("k", "l").setPrevKv(true));
        client.created(watch("x"));
        deleteAll();
        var canceled = client.next();
        assertTrue(canceled.getCanceled());
        assertFalse(canceled.getCreated());
        assertEquals(0, canceled.getWatchId());
        assertEquals(EtcdError.WATCH_RESPONSE_TOO_LARGE.text(), canceled.getCancelReason());
        assertEquals(2, canceled.getHeader().getRevision(), "a client that resumes from it must not skip the revision");
        fixture.put("x", "v");
        client.expect(1, "PUT x@4");
    }

    @Test
    void manyStalledWatchersOfOneLargeValue_holdNoMoreThanTheLimit() {
        var stalled = new ArrayList<WatchClient>();
        for (int i = 0; i < 50; i++) {
            stalled.add(fixture.open());
            stalled.getLast().created(watch("k"));
            stalled.getLast().stopReading();
        }
        client.created(watch("k"));
        fixture.put("k", "v".repeat(200_000));
        client.expect(0, "PUT k@2");
        fixture.await(() -> stalled.stream().allMatch(each -> each.stored.get() == 1));
        assertTrue(settings.budget().usedBytes() < settings.budget().limitBytes());
        stalled.forEach(WatchClient::close);
    }

    @Test
    void revisionThatIsTooExpensiveToRoute_isReadFromHistory() {
        var disk = new ManualExecutor();
        try (var slowDisk = new WatchFixture(settings, disk)) {
            var busy = slowDisk.open();
            for (int i = 0; i < 1000; i++) busy.create(watch("k", "l" + i).addFilters(FilterType.NOPUT));
            slowDisk.awaitCounts(1000, 0, 1);
            slowDisk.await(() -> busy.accepted.get() == 1000);
            slowDisk.write(txn -> IntStream.range(0, 600).forEach(i -> txn.put(key(i), ByteString.EMPTY, 0)));
            slowDisk.awaitCounts(1000, 1000, 1);
            disk.release();
            slowDisk.awaitCounts(1000, 0, 1);
        }
    }
}

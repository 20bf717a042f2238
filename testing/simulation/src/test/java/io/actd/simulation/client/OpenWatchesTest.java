package io.actd.simulation.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.actd.protocol.api.ResponseHeader;
import io.actd.protocol.api.WatchResponse;
import io.actd.protocol.mvcc.Event;
import io.actd.protocol.mvcc.KeyValue;
import io.actd.simulation.client.WatchState.Filter;
import io.actd.simulation.scheduler.RunQueue;
import io.actd.simulation.scheduler.Trace;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** Tests which responses are allowed on a stream with several watches, and in which order. */
class OpenWatchesTest {
    private static final ByteString KEY = ByteString.copyFromUtf8("k");

    private final Recorder recorder = new Recorder(new RunQueue(new SplittableRandom(1), new Trace(null)));
    private final OpenWatches watches = new OpenWatches();
    private final WatchState one = watchFrom(1);
    private final WatchState other = watchFrom(9);

    private WatchState watchFrom(long from) {
        return new WatchState(new Filter(KEY, ByteString.EMPTY, true, true, false), from, recorder);
    }

    private static WatchResponse.Builder response(long id, long revision) {
        return WatchResponse.newBuilder()
                .setWatchId(id)
                .setHeader(ResponseHeader.newBuilder().setRevision(revision));
    }

    private static WatchResponse created(long id) {
        return response(id, 5).setCreated(true).build();
    }

    private static WatchResponse rejected() {
        return response(-1, 5).setCreated(true).setCanceled(true).build();
    }

    private static WatchResponse event(long id, long revision) {
        var keyValue = KeyValue.newBuilder().setKey(KEY).setModRevision(revision);
        return response(id, revision)
                .addEvents(Event.newBuilder().setKv(keyValue))
                .build();
    }

    private void assertAccepted(WatchResponse... responses) {
        for (var response : responses) assertEquals("", watches.onResponse(response));
    }

    private void assertViolates(String invariant, WatchResponse response) {
        var violation = watches.onResponse(response);
        assertTrue(violation.startsWith(invariant + " "), violation);
    }

    /** Creates the first watch with an id chosen by the member, and the other with the given id. */
    private void createBoth(long otherId) {
        watches.create(one, OpenWatches.ANY_ID);
        watches.create(other, otherId);
    }

    @Test
    void events_areRoutedByWatchId() {
        createBoth(3);
        assertAccepted(created(0), created(3), event(3, 9), event(0, 7));
        assertEquals(List.of(7L, 9L), List.of(one.seenRevision(), other.seenRevision()));
        assertViolates("WATCH_KNOWN_ID", event(1, 10));
    }

    @Test
    void rejectedCreate_isValidOnlyForIdInUse() {
        createBoth(0);
        assertAccepted(created(0), created(1));
        watches.create(one, 1);
        assertAccepted(rejected());
        assertEquals(List.of(one), watches.drainClosed());
        watches.create(one, 2);
        assertViolates("WATCH_REJECTIONS", rejected());
    }

    @Test
    void changedOrReusedWatchId_isReported() {
        createBoth(3);
        assertViolates("WATCH_IDS", created(-1));
        assertViolates("WATCH_IDS", created(4));
        createBoth(0);
        assertAccepted(created(0));
        assertViolates("WATCH_IDS", created(0));
        assertViolates("WATCH_ONE_CREATION", created(1));
    }

    @Test
    void cancelledOrCompactedWatch_isClosedAndCanBeRecreated() {
        createBoth(3);
        watches.cancel(3);
        assertAccepted(created(0), created(3), response(3, 6).setCanceled(true).build());
        assertAccepted(response(0, 0).setCanceled(true).setCompactRevision(4).build());
        assertEquals(List.of(other, one), watches.drainClosed());
        assertEquals(4, one.create().getStartRevision());
        assertViolates("WATCH_KNOWN_ID", event(3, 9));
    }

    @Test
    void unrequestedCancellation_isReported() {
        createBoth(3);
        watches.cancel(3);
        assertAccepted(created(0), created(3));
        assertViolates("WATCH_GOES_ON", response(0, 6).setCanceled(true).build());
    }

    /** The second cancellation cancels the next watch with that id. */
    @Test
    void idCancelledTwice_allowsTwoCancelResponses() {
        createBoth(3);
        watches.cancel(3);
        watches.create(other, 3);
        watches.cancel(3);
        var cancelled = response(3, 6).setCanceled(true).build();
        assertAccepted(created(0), created(3), cancelled, created(3), cancelled);
    }

    /** The cancellation then applies to the new watch with that id. */
    @Test
    void cancelRequestRacesWithCompaction_staysPending() {
        createBoth(3);
        watches.cancel(3);
        assertAccepted(
                created(0),
                created(3),
                response(3, 0).setCanceled(true).setCompactRevision(4).build());
        watches.create(other, 3);
        assertAccepted(created(3), response(3, 6).setCanceled(true).build());
    }

    /** Before it finishes, a simulation waits until no watch is missing events. */
    @Test
    void matchingEvent_isMissingUntilDeliveredOrCoveredByProgress() {
        createBoth(3);
        var log = List.of(event(0, 7).getEvents(0), event(0, 9).getEvents(0));
        assertAccepted(created(0), created(3), event(0, 7));
        assertEquals(List.of(true, true), List.of(one.isMissingEvents(log), other.isMissingEvents(log)));
        assertAccepted(event(0, 9), response(3, 9).build());
        assertEquals(List.of(false, false), List.of(one.isMissingEvents(log), other.isMissingEvents(log)));
    }

    @Test
    void filteredOrOutOfRangeEvent_isNotMissing() {
        var deletes = new WatchState(new Filter(KEY, ByteString.EMPTY, false, true, false), 1, recorder);
        var elsewhere = new WatchState(
                new Filter(ByteString.copyFromUtf8("l"), ByteString.EMPTY, true, true, false), 1, recorder);
        var log = List.of(event(0, 7).getEvents(0));
        assertEquals(List.of(false, false), List.of(deletes.isMissingEvents(log), elsewhere.isMissingEvents(log)));
        assertTrue(watchFrom(0).isMissingEvents(List.of()), "its creation was not confirmed");
    }

    @Test
    void requestedProgress_advancesAllWatchesAndRequiresOne() {
        assertViolates("WATCH_KNOWN_ID", response(-1, 12).build());
        createBoth(3);
        assertAccepted(created(0), created(3), response(-1, 12).build());
        assertEquals(List.of(12L, 12L), List.of(one.seenRevision(), other.seenRevision()));
    }

    @Test
    void progressBelowStartRevision_isReported() {
        createBoth(3);
        assertAccepted(created(0), created(3), response(0, 8).build());
        assertViolates("WATCH_PROGRESS_FROM_START", response(-1, 8).build());
        assertViolates("WATCH_PROGRESS_FROM_START", response(3, 8).build());
    }
}

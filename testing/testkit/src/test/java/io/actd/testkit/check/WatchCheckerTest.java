package io.actd.testkit.check;

import static io.actd.testkit.check.HistoryFixtures.deleteEvent;
import static io.actd.testkit.check.HistoryFixtures.eventsResponse;
import static io.actd.testkit.check.HistoryFixtures.header;
import static io.actd.testkit.check.HistoryFixtures.keyValue;
import static io.actd.testkit.check.HistoryFixtures.progress;
import static io.actd.testkit.check.HistoryFixtures.putEvent;
import static io.actd.testkit.check.HistoryFixtures.timed;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.actd.protocol.EtcdError;
import io.actd.protocol.api.WatchResponse;
import io.actd.protocol.mvcc.Event;
import io.actd.protocol.mvcc.KeyValue;
import io.actd.testkit.check.History.Rule;
import io.actd.testkit.check.History.Violation;
import io.actd.testkit.check.History.Watch;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** One test for each invariant of a watch. The log: put a, put b, delete both in one revision, put a again. */
class WatchCheckerTest {
    private static final KeyValue A2 = keyValue("a", "1", 2, 2, 1);
    private static final KeyValue B3 = keyValue("b", "2", 3, 3, 1);
    private static final Event PUT_A = putEvent(A2);
    private static final Event PUT_B = putEvent(B3);
    private static final Event DELETE_A = deleteEvent("a", 4);
    private static final Event DELETE_B = deleteEvent("b", 4);
    private static final Event PUT_A_AGAIN = putEvent(keyValue("a", "3", 5, 5, 1));
    private static final List<Event> LOG = List.of(PUT_A, PUT_B, DELETE_A, DELETE_B, PUT_A_AGAIN);
    private static final WatchResponse CREATED =
            WatchResponse.newBuilder().setCreated(true).build();

    private static List<Rule> violatedRules(long from, WatchResponse... responses) {
        return violatedRules(new Watch(KeyRange.ZERO, KeyRange.ZERO, from, timed(responses)), List.of());
    }

    private static List<Rule> violatedRules(Watch watch, List<Operation> operations) {
        RevisionTimeline compactions = RevisionTimeline.requestedCompactions(new History(operations, LOG, List.of()));
        return WatchChecker.check(LOG, compactions, watch).stream()
                .map(Violation::rule)
                .toList();
    }

    private static List<Rule> violatedRulesWithPrevKv(List<Operation> operations, Event... events) {
        WatchResponse[] responses =
                Stream.of(events).map(HistoryFixtures::eventsResponse).toArray(WatchResponse[]::new);
        return violatedRules(
                new Watch(KeyRange.ZERO, KeyRange.ZERO, 2, true, true, true, timed(responses)), operations);
    }

    private static Event withPrevKv(Event event, KeyValue previous) {
        return event.toBuilder().setPrevKv(previous).build();
    }

    @Test
    void wholeLogInOrder_isAccepted() {
        assertEquals(
                List.of(),
                violatedRules(
                        2,
                        CREATED,
                        eventsResponse(PUT_A),
                        eventsResponse(PUT_B),
                        eventsResponse(DELETE_A, DELETE_B),
                        eventsResponse(PUT_A_AGAIN)));
    }

    /** Spec W-15: a response may hold several revisions and may end after any of them. */
    @Test
    void severalRevisionsInOneResponse_areAccepted() {
        assertEquals(
                List.of(), violatedRules(2, CREATED, eventsResponse(PUT_A, PUT_B), eventsResponse(DELETE_A, DELETE_B)));
    }

    /** Spec W-16: while a watch catches up, the revision in the header does not limit the events still to come. */
    @Test
    void headerAheadOfEvents_isAccepted() {
        assertEquals(
                List.of(),
                violatedRules(
                        2,
                        eventsResponse(PUT_A).toBuilder().setHeader(header(5)).build(),
                        eventsResponse(PUT_B)));
    }

    @Test
    void eventBeforeAnEarlierOne_isOutOfOrder() {
        assertEquals(
                List.of(Rule.WATCH_ORDERED), violatedRules(2, CREATED, eventsResponse(PUT_B), eventsResponse(PUT_A)));
    }

    /** Fault W1. */
    @Test
    void eventShownAgain_isNotUnique() {
        assertEquals(
                List.of(Rule.WATCH_UNIQUE),
                violatedRules(2, CREATED, eventsResponse(PUT_A), CREATED, eventsResponse(PUT_A)));
    }

    /** Fault W4: never a silent gap. */
    @Test
    void eventLeftOut_isNotReliable() {
        assertEquals(
                List.of(Rule.WATCH_RELIABLE),
                violatedRules(2, CREATED, eventsResponse(PUT_A), eventsResponse(DELETE_A, DELETE_B)));
    }

    /** Faults W5, W6: the watch must also show a deletion at its start revision. */
    @Test
    void eventAtStartRevisionSkipped_isNotResumable() {
        assertEquals(List.of(Rule.WATCH_RESUMABLE), violatedRules(4, CREATED, eventsResponse(PUT_A_AGAIN)));
    }

    /** Fault W13. */
    @Test
    void firstEventAfterReconnectSkipped_isNotResumable() {
        assertEquals(
                List.of(Rule.WATCH_RESUMABLE),
                violatedRules(2, CREATED, eventsResponse(PUT_A), CREATED, eventsResponse(DELETE_A, DELETE_B)));
    }

    @Test
    void revisionInTwoResponses_isNotAtomic() {
        assertEquals(
                List.of(Rule.WATCH_ATOMIC),
                violatedRules(4, CREATED, eventsResponse(DELETE_A), eventsResponse(DELETE_B)));
    }

    @Test
    void partialLastRevision_isNotAtomic() {
        assertEquals(List.of(Rule.WATCH_ATOMIC), violatedRules(4, CREATED, eventsResponse(DELETE_A)));
    }

    @Test
    void eventNotInLog_isReported() {
        assertEquals(
                List.of(Rule.WATCH_TRUE_EVENTS),
                violatedRules(2, CREATED, eventsResponse(putEvent(keyValue("a", "9", 2, 2, 1)))));
    }

    /** Fault W7. */
    @Test
    void filteredEvent_isReported() {
        Watch puts = new Watch(
                KeyRange.ZERO,
                KeyRange.ZERO,
                3,
                true,
                false,
                false,
                timed(CREATED, eventsResponse(PUT_B), eventsResponse(DELETE_A, DELETE_B)));
        assertEquals(List.of(Rule.WATCH_TRUE_EVENTS), violatedRules(puts, List.of()));
    }

    @Test
    void eventOutOfRange_isReported() {
        Watch watch = new Watch(HistoryFixtures.utf8("b"), HistoryFixtures.utf8(""), 2, timed(eventsResponse(PUT_A)));
        assertEquals(List.of(Rule.WATCH_TRUE_EVENTS), violatedRules(watch, List.of()));
    }

    /** Faults W2, W3. */
    @Test
    void progressBeforeCoveredEvent_isReported() {
        assertEquals(List.of(), violatedRules(2, CREATED, eventsResponse(PUT_A), progress(2), eventsResponse(PUT_B)));
        assertEquals(
                List.of(Rule.WATCH_TRUE_PROGRESS),
                violatedRules(2, CREATED, eventsResponse(PUT_A), progress(3), eventsResponse(PUT_B)));
    }

    /** Spec W-12. */
    @Test
    void wrongOrMissingPrevKv_isReported() {
        assertEquals(List.of(), violatedRulesWithPrevKv(List.of(), PUT_A, PUT_B));
        assertEquals(
                Rule.WATCH_TRUE_PREVIOUS,
                violatedRulesWithPrevKv(List.of(), PUT_A, PUT_B, withPrevKv(DELETE_A, B3))
                        .get(0));
        assertEquals(List.of(Rule.WATCH_TRUE_PREVIOUS), violatedRulesWithPrevKv(List.of(), withPrevKv(PUT_A, B3)));
        assertEquals(
                Rule.WATCH_TRUE_PREVIOUS,
                violatedRulesWithPrevKv(List.of(), PUT_A, PUT_B, DELETE_A).get(0));
    }

    /** The compacted revision itself can still be read (spec C-4). */
    @Test
    void compactedPrevKv_mayBeMissing() {
        WatchResponse both = eventsResponse(DELETE_A, withPrevKv(DELETE_B, B3));
        Watch watch = new Watch(KeyRange.ZERO, KeyRange.ZERO, 4, true, true, true, timed(both));
        assertEquals(List.of(), violatedRules(watch, List.of(compactedTo(4, 0))));
        assertEquals(List.of(Rule.WATCH_TRUE_PREVIOUS), violatedRules(watch, List.of(compactedTo(3, 0))));
        assertEquals(List.of(Rule.WATCH_TRUE_PREVIOUS), violatedRules(watch, List.of()));
    }

    @Test
    void prevKvNotYetCompacted_mustBePresent() {
        Watch watch =
                new Watch(KeyRange.ZERO, KeyRange.ZERO, 4, true, true, true, timed(eventsResponse(DELETE_A, DELETE_B)));
        assertEquals(
                Rule.WATCH_TRUE_PREVIOUS,
                violatedRules(watch, List.of(compactedTo(5, 1))).get(0));
        Operation rejected = HistoryFixtures.rejected(HistoryFixtures.compaction(5), 0, 1, EtcdError.FUTURE_REVISION);
        assertEquals(
                Rule.WATCH_TRUE_PREVIOUS,
                violatedRules(watch, List.of(rejected)).get(0));
    }

    /** Fault W4, spec W-25. */
    @Test
    void compactCancellation_requiresRequestedCompaction() {
        Watch watch = new Watch(
                KeyRange.ZERO, KeyRange.ZERO, 2, timed(CREATED, eventsResponse(PUT_A), compactCancellation(4)));
        assertEquals(List.of(), violatedRules(watch, List.of(compactedTo(4, 2))));
        assertEquals(List.of(Rule.TRUE_COMPACTION), violatedRules(watch, List.of(compactedTo(3, 2))));
        assertEquals(List.of(Rule.TRUE_COMPACTION), violatedRules(watch, List.of(compactedTo(4, 3))));
    }

    @Test
    void upToDateWatchCancelledAsCompacted_isReported() {
        List<Operation> compacted = List.of(compactedTo(4, 0));
        Watch behindEvents =
                new Watch(KeyRange.ZERO, KeyRange.ZERO, 2, timed(eventsResponse(PUT_A, PUT_B), compactCancellation(4)));
        assertEquals(List.of(Rule.WATCH_GOES_ON), violatedRules(behindEvents, compacted));
        Watch behindProgress = new Watch(
                KeyRange.ZERO,
                KeyRange.ZERO,
                2,
                timed(CREATED, eventsResponse(PUT_A, PUT_B), progress(3), compactCancellation(4)));
        assertEquals(List.of(Rule.WATCH_GOES_ON), violatedRules(behindProgress, compacted));
        Watch fromThere = new Watch(KeyRange.ZERO, KeyRange.ZERO, 4, timed(CREATED, compactCancellation(4)));
        assertEquals(List.of(Rule.WATCH_GOES_ON), violatedRules(fromThere, compacted));
    }

    private static Operation compactedTo(long revision, long call) {
        return HistoryFixtures.success(
                HistoryFixtures.compaction(revision), call, call + 1, HistoryFixtures.compactedAt(5));
    }

    private static WatchResponse compactCancellation(long compacted) {
        return WatchResponse.newBuilder()
                .setCanceled(true)
                .setCompactRevision(compacted)
                .build();
    }

    @Test
    void unrequestedPrevKv_isReported() {
        assertEquals(
                List.of(Rule.WATCH_TRUE_PREVIOUS),
                violatedRules(4, eventsResponse(withPrevKv(DELETE_A, A2), DELETE_B)));
    }

    @Test
    void progressBelowAnEarlierEvent_isReported() {
        assertEquals(
                List.of(Rule.WATCH_MONOTONIC_PROGRESS),
                violatedRules(2, CREATED, eventsResponse(PUT_A), eventsResponse(PUT_B), progress(2)));
    }
}

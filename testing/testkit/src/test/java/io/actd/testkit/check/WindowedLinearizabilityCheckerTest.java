package io.actd.testkit.check;

import static io.actd.testkit.check.HistoryFixtures.get;
import static io.actd.testkit.check.HistoryFixtures.keyValue;
import static io.actd.testkit.check.HistoryFixtures.put;
import static io.actd.testkit.check.HistoryFixtures.putAt;
import static io.actd.testkit.check.HistoryFixtures.putEvent;
import static io.actd.testkit.check.HistoryFixtures.rangeAt;
import static io.actd.testkit.check.HistoryFixtures.success;
import static io.actd.testkit.check.HistoryFixtures.unknown;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.protocol.mvcc.Event;
import java.util.List;
import org.junit.jupiter.api.Test;

class WindowedLinearizabilityCheckerTest {
    private static final Event FIRST = putEvent(keyValue("k", "a", 2, 2, 1));
    private static final Event SECOND = putEvent(keyValue("k", "b", 2, 3, 2));

    private static WindowedLinearizabilityChecker.Result search(List<Event> log, Operation... operations) {
        return WindowedLinearizabilityChecker.check(new History(List.of(operations), log, List.of()), 1);
    }

    @Test
    void noCallInFlight_startsNewWindow() {
        var result = search(
                List.of(FIRST, SECOND),
                success(put("k", "a"), 0, 10, putAt(2)),
                success(get("k"), 5, 12, rangeAt(2, FIRST.getKv())),
                success(put("k", "b"), 20, 22, putAt(3)),
                success(get("k"), 30, 32, rangeAt(3, SECOND.getKv())));
        assertEquals(new WindowedLinearizabilityChecker.Result(3, 4, List.of()), result);
    }

    @Test
    void staleReadInALaterWindow_isFound() {
        var result = search(
                List.of(FIRST, SECOND),
                success(put("k", "a"), 0, 10, putAt(2)),
                success(put("k", "b"), 20, 22, putAt(3)),
                success(get("k"), 30, 32, rangeAt(3, FIRST.getKv())));
        assertEquals(3, result.windows());
        assertEquals(1, result.failures().size());
        assertTrue(
                result.failures().get(0).contains("NOT_LINEARIZABLE"),
                result.failures().get(0));
    }

    @Test
    void callAlwaysInFlight_sampleSplitsByRevision() {
        var always = success(get("k"), 0, 100, rangeAt(3, SECOND.getKv()));
        var history = new History(
                List.of(
                        always,
                        success(put("k", "a"), 1, 10, putAt(2)),
                        success(get("k"), 5, 50, rangeAt(2, FIRST.getKv())),
                        success(put("k", "b"), 20, 22, putAt(3))),
                List.of(FIRST, SECOND),
                List.of());
        assertEquals(
                new WindowedLinearizabilityChecker.Result(2, 4, List.of()),
                WindowedLinearizabilityChecker.sample(history, 1, 1, 9));
        assertEquals(
                new WindowedLinearizabilityChecker.Result(1, 2, List.of()),
                WindowedLinearizabilityChecker.sample(history, 1, 1, 1));
        var stale = List.of(
                always,
                success(put("k", "a"), 1, 10, putAt(2)),
                success(put("k", "b"), 20, 22, putAt(3)),
                success(get("k"), 30, 50, rangeAt(3, FIRST.getKv())));
        var staleHistory = new History(stale, List.of(FIRST, SECOND), List.of());
        assertEquals(
                1,
                WindowedLinearizabilityChecker.sample(staleHistory, 1, 1, 9)
                        .failures()
                        .size());
    }

    @Test
    void staleReadWithOldHeader_isFoundAtWindowBoundary() {
        var history = new History(
                List.of(
                        success(put("k", "a"), 1, 10, putAt(2)),
                        success(put("k", "b"), 20, 22, putAt(3)),
                        success(get("k"), 30, 50, rangeAt(2, FIRST.getKv()))),
                List.of(FIRST, SECOND),
                List.of());
        assertEquals(
                1,
                WindowedLinearizabilityChecker.sample(history, 1, 1, 9)
                        .failures()
                        .size());
    }

    /** The log has a write whose client got no response. */
    @Test
    void writeOfUnknownOutcome_mayHappenInAnyWindow() {
        var result = search(
                List.of(FIRST, SECOND),
                success(put("k", "a"), 0, 10, putAt(2)),
                unknown(put("k", "b"), 11),
                success(get("k"), 20, 22, rangeAt(2, FIRST.getKv())),
                success(get("k"), 30, 32, rangeAt(3, SECOND.getKv())));
        assertEquals(new WindowedLinearizabilityChecker.Result(3, 3, List.of()), result);
    }
}

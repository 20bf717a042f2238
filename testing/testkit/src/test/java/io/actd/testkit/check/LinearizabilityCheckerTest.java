package io.actd.testkit.check;

import static io.actd.testkit.check.HistoryFixtures.create;
import static io.actd.testkit.check.HistoryFixtures.delete;
import static io.actd.testkit.check.HistoryFixtures.deletedAt;
import static io.actd.testkit.check.HistoryFixtures.get;
import static io.actd.testkit.check.HistoryFixtures.keyValue;
import static io.actd.testkit.check.HistoryFixtures.put;
import static io.actd.testkit.check.HistoryFixtures.putAt;
import static io.actd.testkit.check.HistoryFixtures.rangeAt;
import static io.actd.testkit.check.HistoryFixtures.success;
import static io.actd.testkit.check.HistoryFixtures.unknown;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.actd.protocol.api.RangeResponse;
import io.actd.protocol.api.ResponseOp;
import io.actd.protocol.api.TxnResponse;
import io.actd.testkit.check.LinearizabilityChecker.Verdict;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Calls on one key, checked without revisions. */
class LinearizabilityCheckerTest {
    private static final RangeResponse NOTHING = rangeAt(0);

    private static RangeResponse value(String value, long version) {
        return rangeAt(0, keyValue("k", value, 0, 0, version));
    }

    private static Verdict check(Operation... operations) {
        return new LinearizabilityChecker<>(new KeyValueModel(), 10_000).check(List.of(operations));
    }

    private static TxnResponse created(boolean succeeded) {
        var txn = TxnResponse.newBuilder().setSucceeded(succeeded);
        return (succeeded ? txn.addResponses(ResponseOp.newBuilder().setResponsePut(putAt(0))) : txn).build();
    }

    @Test
    void sequentialHistory_isLinearizable() {
        assertEquals(
                Verdict.LINEARIZABLE,
                check(
                        success(get("k"), 0, 1, NOTHING),
                        success(put("k", "a"), 2, 3, putAt(0)),
                        success(get("k"), 4, 5, value("a", 1)),
                        success(delete("k"), 6, 7, deletedAt(0, 1)),
                        success(get("k"), 8, 9, NOTHING)));
    }

    @Test
    void emptyHistory_isLinearizable() {
        assertEquals(Verdict.LINEARIZABLE, check());
    }

    /** A read that overlaps a write may show the value before or after it. */
    @Test
    void concurrentRead_mayReturnOldOrNewValue() {
        for (RangeResponse seen : List.of(NOTHING, value("a", 1))) {
            assertEquals(
                    Verdict.LINEARIZABLE,
                    check(success(put("k", "a"), 0, 10, putAt(0)), success(get("k"), 5, 6, seen)));
        }
    }

    /** Once a read has shown the write, every later read must show it. */
    @Test
    void nonMonotonicReads_areNotLinearizable() {
        assertEquals(
                Verdict.NOT_LINEARIZABLE,
                check(
                        success(put("k", "a"), 0, 10, putAt(0)),
                        success(get("k"), 1, 2, value("a", 1)),
                        success(get("k"), 3, 4, NOTHING)));
    }

    @Test
    void staleRead_isNotLinearizable() {
        assertEquals(
                Verdict.NOT_LINEARIZABLE,
                check(
                        success(put("k", "a"), 0, 1, putAt(0)),
                        success(put("k", "b"), 2, 3, putAt(0)),
                        success(get("k"), 4, 5, value("a", 1))));
    }

    @Test
    void lostWrite_isNotLinearizable() {
        assertEquals(
                Verdict.NOT_LINEARIZABLE,
                check(success(put("k", "a"), 0, 1, putAt(0)), success(get("k"), 2, 3, NOTHING)));
    }

    @Test
    void swappedResponses_areNotLinearizable() {
        Operation first = success(create("k", "a"), 0, 1, created(false));
        Operation second = success(create("k", "b"), 2, 3, created(true));
        assertEquals(Verdict.NOT_LINEARIZABLE, check(first, second));
        assertEquals(
                Verdict.LINEARIZABLE, check(first.withResponse(created(true)), second.withResponse(created(false))));
    }

    /** Two clients cannot both have created the key of a lock. */
    @Test
    void lockHeldTwice_isNotLinearizable() {
        assertEquals(
                Verdict.NOT_LINEARIZABLE,
                check(
                        success(create("k", "a"), 0, 10, created(true)),
                        success(create("k", "b"), 0, 10, created(true))));
        assertEquals(
                Verdict.LINEARIZABLE,
                check(
                        success(create("k", "a"), 0, 1, created(true)),
                        success(delete("k"), 2, 3, deletedAt(0, 1)),
                        success(create("k", "b"), 4, 5, created(true))));
    }

    @Test
    void unknownWrite_mayHaveHappenedLaterOrNever() {
        Operation write = unknown(put("k", "a"), 0);
        assertEquals(Verdict.LINEARIZABLE, check(write, success(get("k"), 5, 6, NOTHING)));
        assertEquals(Verdict.LINEARIZABLE, check(write, success(get("k"), 5, 6, value("a", 1))));
        assertEquals(
                Verdict.LINEARIZABLE,
                check(write, success(get("k"), 5, 6, NOTHING), success(get("k"), 7, 8, value("a", 1))));
    }

    @Test
    void unknownWrite_doesNotHappenTwice() {
        assertEquals(
                Verdict.NOT_LINEARIZABLE, check(unknown(put("k", "a"), 0), success(get("k"), 5, 6, value("a", 2))));
    }

    @Test
    void unknownWrite_doesNotHappenBeforeItsCall() {
        assertEquals(
                Verdict.NOT_LINEARIZABLE, check(unknown(put("k", "a"), 7), success(get("k"), 5, 6, value("a", 1))));
    }

    /** Calls and returns at the same moment overlap. */
    @Test
    void equalTimestamps_areConcurrent() {
        assertEquals(
                Verdict.LINEARIZABLE, check(success(put("k", "a"), 0, 5, putAt(0)), success(get("k"), 5, 6, NOTHING)));
    }

    /** Writes of unknown outcome cost little if they come last in the list and no response depends on them. */
    @Test
    void manyUnknownWritesListedLast_keepSearchSmall() {
        List<Operation> operations = new ArrayList<>();
        for (int i = 1; i <= 10; i++) {
            operations.add(success(put("k", "w" + i), 10 * i, 10 * i + 1, putAt(0)));
            operations.add(success(get("k"), 10 * i + 2, 10 * i + 3, value("w" + i, i)));
        }
        operations.add(success(get("k"), 200, 201, value("v0", 11)));
        for (int i = 0; i < 20; i++) operations.add(unknown(put("k", "v" + i), 0));
        assertEquals(Verdict.LINEARIZABLE, new LinearizabilityChecker<>(new KeyValueModel(), 100).check(operations));
    }

    /** Thirty concurrent calls that fit only in the given order: the search needs one configuration for each. */
    @Test
    void orderGiven_isTriedFirst() {
        List<Operation> operations = new ArrayList<>();
        for (int i = 1; i <= 30; i++) {
            operations.add(success(put("k", "w" + i), 100 - i, 200, putAt(0)));
            operations.add(success(get("k"), 100 - i, 200, value("w" + i, i)));
        }
        assertEquals(Verdict.LINEARIZABLE, new LinearizabilityChecker<>(new KeyValueModel(), 60).check(operations));
        Collections.reverse(operations);
        assertEquals(Verdict.UNKNOWN, new LinearizabilityChecker<>(new KeyValueModel(), 60).check(operations));
    }

    /** No order of the many unknown calls explains the response: the search gives up and must say so. */
    @Test
    void searchLimitExceeded_verdictIsUnknown() {
        List<Operation> operations = new ArrayList<>();
        for (int i = 0; i < 12; i++) operations.add(unknown(put("k", "v" + i), 0));
        operations.add(success(get("k"), 5, 6, value("another", 1)));
        assertEquals(Verdict.UNKNOWN, new LinearizabilityChecker<>(new KeyValueModel(), 500).check(operations));
    }
}

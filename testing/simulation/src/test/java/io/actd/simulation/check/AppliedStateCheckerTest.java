package io.actd.simulation.check;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.simulation.check.AppliedStateChecker.State;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests that a difference between members is found at its index or revision. */
class AppliedStateCheckerTest {
    private static final int SEEDS = 200;
    private static final State STATE = new State(2, 10, 5, 1);

    private final List<String> violations = new ArrayList<>();
    private final AppliedStateChecker states = new AppliedStateChecker(List.of(), true, violations::add);

    @Test
    void identicalStates_areAccepted() {
        states.checkState("m1", 7, STATE);
        states.checkState("m2", 7, new State(2, 10, 5, 1));
        states.checkState("m2", 8, new State(2, 11, 5, 1));
        states.checkRevision("m1", 11, 123_456);
        states.checkRevision("m2", 11, 123_456);
        assertEquals(List.of(), violations);
    }

    @Test
    void anyFieldDiffers_isReported() {
        states.checkState("m1", 7, STATE);
        for (var other : List.of(
                new State(3, 10, 5, 1), new State(2, 11, 5, 1), new State(2, 10, 6, 1), new State(2, 10, 5, 2))) {
            violations.clear();
            states.checkState("m2", 7, other);
            assertEquals(1, violations.size(), other.toString());
            assertTrue(
                    violations.getFirst().startsWith("STATE_MACHINE_SAFETY at index 7 m2 has"), violations.getFirst());
        }
    }

    private enum Flaw {
        TERM,
        REVISION,
        COMPACTED_REVISION,
        TABLES,
        CHANGES
    }

    /** The correct state at an index. */
    private static State correct(long index) {
        return new State(1 + index / 9, 1 + index / 2, index / 5, (int) (index * 31));
    }

    private static State wrong(long index, Flaw flaw) {
        var correct = correct(index);
        return switch (flaw) {
            case TERM ->
                new State(correct.term() + 1, correct.revision(), correct.compactedRevision(), correct.tablesHash());
            case REVISION ->
                new State(correct.term(), correct.revision() - 1, correct.compactedRevision(), correct.tablesHash());
            case COMPACTED_REVISION ->
                new State(correct.term(), correct.revision(), correct.compactedRevision() + 1, correct.tablesHash());
            case TABLES ->
                new State(correct.term(), correct.revision(), correct.compactedRevision(), correct.tablesHash() ^ 1);
            case CHANGES -> correct;
        };
    }

    /**
     * Three members apply the same entries in steps of different sizes, and each is checked after every step. Then one
     * reports a wrong state.
     */
    @ParameterizedTest
    @EnumSource
    void oneDivergentState_isTheOnlyViolation(Flaw flaw) {
        for (long seed = 0; seed < SEEDS; seed++) {
            violations.clear();
            var random = new SplittableRandom(seed);
            var checker = new AppliedStateChecker(List.of(), true, violations::add);
            var checkedIndices = new ArrayList<Long>();
            for (int member = 1; member <= 3; member++) {
                for (long index = 1; index < 100; index += 1 + random.nextInt(3)) {
                    checker.checkState("m" + member, index, correct(index));
                    checker.checkRevision("m" + member, correct(index).revision(), (int) index / 2);
                    checkedIndices.add(index);
                }
            }
            assertEquals(List.of(), violations, "seed " + seed);
            long index = checkedIndices.get(random.nextInt(checkedIndices.size()));
            checker.checkState("m1", index, wrong(index, flaw));
            if (flaw == Flaw.CHANGES) checker.checkRevision("m1", correct(index).revision(), -1);
            assertEquals(1, violations.size(), flaw + " of seed " + seed);
        }
    }

    @Test
    void eventsOfRevisionDiffer_isReported() {
        states.checkRevision("m1", 11, 123_456);
        states.checkRevision("m2", 11, 123_457);
        assertEquals(List.of("STATE_MACHINE_SAFETY revision 11 of m2 differs from that of m1"), violations);
    }
}

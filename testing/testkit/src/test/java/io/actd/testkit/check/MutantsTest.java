package io.actd.testkit.check;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.protocol.api.WatchResponse;
import io.actd.testkit.TestSize;
import io.actd.testkit.check.History.Rule;
import io.actd.testkit.check.History.Violation;
import io.actd.testkit.check.LinearizabilityChecker.Verdict;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests the checkers: each accepts every correct history and rejects every history with a false response. That a
 * mutated history really is wrong is proven without the checker: by a search that finds no order, or by a simple scan
 * for the violated invariant.
 */
@Tag("slow")
class MutantsTest {
    private static final int WINDOWS = Integer.getInteger("actd.windows", TestSize.of(500, 10_000));
    private static final int MUTATED_WINDOWS = WINDOWS / 8;
    private static final int LONG_HISTORIES = WINDOWS / 20;
    private static final int MIN_MUTANTS_PER_KIND = WINDOWS / 160;
    private static final int LEASES = WINDOWS / 10;
    private static final int HASHES = WINDOWS / 3;
    private static final int SEARCHES = WINDOWS * 2 / 5;
    private static final int MIN_MUTANTS_PER_CHECKER = WINDOWS / 2;

    private static final Map<String, Integer> CAUGHT = new TreeMap<>(); // by checker

    @AfterAll
    static void enoughMutantsWereCaught() {
        assertEquals(5, CAUGHT.size());
        CAUGHT.forEach((checker, mutants) -> assertTrue(mutants >= MIN_MUTANTS_PER_CHECKER, checker + " " + mutants));
    }

    /** The search and the revision order must come to the same verdict. */
    @Test
    void correctWindow_isAcceptedByBothCheckers() {
        for (long seed = 0; seed < WINDOWS; seed++) {
            History history = SimulatedHistory.window(seed);
            assertEquals(List.of(), RevisionOrderChecker.check(history), "seed " + seed);
            assertEquals(Verdict.LINEARIZABLE, LogModel.check(history), "seed " + seed);
            assertEquals(
                    List.of(), WindowedLinearizabilityChecker.check(history, 1).failures(), "seed " + seed);
        }
    }

    /**
     * Some mutated histories are still correct: then the search finds an order, and the checker must accept them, too.
     */
    @ParameterizedTest
    @EnumSource
    void mutatedWindow_isCaught(Mutation mutation) {
        int mutants = 0;
        for (long seed = 0; seed < MUTATED_WINDOWS; seed++) {
            Optional<History> mutant = mutation.apply(SimulatedHistory.window(seed), new SplittableRandom(seed));
            if (mutant.isEmpty()) continue;
            Verdict verdict = LogModel.check(mutant.get());
            if (verdict == Verdict.NOT_LINEARIZABLE) mutants++;
            boolean searchFails = !WindowedLinearizabilityChecker.check(mutant.get(), 1)
                    .failures()
                    .isEmpty();
            assertTrue(verdict == Verdict.NOT_LINEARIZABLE || !searchFails, mutation + " of seed " + seed);
            boolean caught = !RevisionOrderChecker.check(mutant.get()).isEmpty();
            assertEquals(
                    verdict,
                    caught ? Verdict.NOT_LINEARIZABLE : Verdict.LINEARIZABLE,
                    mutation + " of seed " + seed + ": " + mutant.get());
        }
        recordCaught("revision order", mutants, mutation);
    }

    /** False responses that no order explains, even without revisions. Each is in one window of many. */
    @ParameterizedTest
    @EnumSource(names = {"CHANGE_READ_RESPONSE", "REPORT_WRONG_BRANCH"})
    void mutatedLongHistory_failsWindowedSearch(Mutation mutation) {
        int mutants = 0;
        for (long seed = 0; seed < SEARCHES; seed++) {
            Optional<History> mutant = mutation.apply(SimulatedHistory.of(seed), new SplittableRandom(seed));
            if (mutant.isEmpty()) continue;
            mutants++;
            assertEquals(
                    1,
                    WindowedLinearizabilityChecker.check(mutant.get(), 10)
                            .failures()
                            .size(),
                    mutation + " of seed " + seed);
        }
        recordCaught("window search", mutants, mutation);
    }

    @Test
    void longHistory_isAccepted() {
        for (long seed = 0; seed < LONG_HISTORIES; seed++) {
            History history = SimulatedHistory.of(seed);
            assertEquals(List.of(), RevisionOrderChecker.check(history), "seed " + seed);
            WindowedLinearizabilityChecker.Result search = WindowedLinearizabilityChecker.check(history, 10);
            assertEquals(List.of(), search.failures(), "seed " + seed);
        }
    }

    /** A member that serves a serializable read from an older state than before. The search cannot find this. */
    @Test
    void nonMonotonicSerializableReads_areCaught() {
        int mutants = 0;
        for (long seed = 0; seed < LONG_HISTORIES; seed++) {
            History history = SimulatedHistory.of(seed);
            List<Operation> reads = history.operations().stream()
                    .filter(operation -> operation.client() == SimulatedHistory.READER
                            && operation.server().equals("m1"))
                    .toList();
            if (reads.size() < 2) continue;
            Operation first = reads.get(0);
            Operation last = reads.get(reads.size() - 1);
            if (Histories.revision(first) == Histories.revision(last)) continue;
            History mutant = Histories.withOperation(
                    history,
                    history.operations().indexOf(last),
                    last.withResponse(SimulatedHistory.upTo(history.log(), Histories.revision(first) - 1)
                            .evaluate(last.request())
                            .response()));
            if (Histories.revision(first) < 2) continue;
            mutants++;
            assertRule(Rule.MONOTONIC_SESSION, RevisionOrderChecker.check(mutant), "seed " + seed);
        }
        recordCaught("revision order", mutants, "a member that goes back");
    }

    @ParameterizedTest
    @EnumSource
    void mutatedWatch_violatesExpectedRule(WatchMutation mutation) {
        int mutants = 0;
        for (long seed = 0; seed < LONG_HISTORIES; seed++) {
            History history = SimulatedHistory.of(seed);
            int which = (int) seed % history.watches().size();
            Optional<List<WatchResponse>> responses =
                    mutation.apply(history.watches().get(which), history.log(), new SplittableRandom(seed));
            if (responses.isEmpty()) continue;
            History mutant = Histories.withWatch(history, which, responses.get());
            if (!mutation.violatesRule(mutant.watches().get(0), history.log())) continue;
            mutants++;
            assertRule(mutation.rule(), RevisionOrderChecker.check(mutant), mutation + " of seed " + seed);
        }
        recordCaught("watch", mutants, mutation);
    }

    @Test
    void compactedHistory_isAccepted() {
        for (long seed = 0; seed < LONG_HISTORIES; seed++) {
            assertEquals(List.of(), RevisionOrderChecker.check(SimulatedHistory.compacted(seed)), "seed " + seed);
        }
    }

    @ParameterizedTest
    @EnumSource
    void timingMutation_violatesExpectedRule(TimingMutation mutation) {
        int mutants = 0;
        for (long seed = 0; seed < LONG_HISTORIES; seed++) {
            Optional<History> mutant = mutation.apply(SimulatedHistory.compacted(seed), new SplittableRandom(seed));
            if (mutant.isEmpty()) continue;
            mutants++;
            assertRule(mutation.rule(), RevisionOrderChecker.check(mutant.get()), mutation + " of seed " + seed);
        }
        recordCaught("revision order", mutants, mutation);
    }

    @Test
    void correctLeases_areAccepted() {
        for (long seed = 0; seed < LEASES * SimulatedLeases.Flaw.values().length; seed++) {
            SimulatedLeases.Recording seen = SimulatedLeases.correct(seed);
            assertEquals(List.of(), check(seen), "seed " + seed);
        }
    }

    /** Each flaw violates its invariant by a clear margin, so the history is wrong by construction. */
    @ParameterizedTest
    @EnumSource
    void flawedLease_violatesExpectedRule(SimulatedLeases.Flaw flaw) {
        for (long seed = 0; seed < LEASES; seed++) {
            List<Violation> violations = check(SimulatedLeases.flawed(seed, flaw));
            assertRule(flaw.rule(), violations, flaw + " of seed " + seed);
        }
        recordCaught("lease", LEASES, flaw);
    }

    /** Different states must have different hashes, so a changed log has a different hash. */
    @Test
    void changedState_hasDifferentHash() {
        int mutants = 0;
        for (long seed = 0; seed < HASHES; seed++) {
            History history = SimulatedHistory.of(seed);
            long last = Histories.lastRevision(history);
            int hash = KvHash.of(SimulatedHistory.upTo(history.log(), last), -1);
            for (Mutation mutation : List.of(Mutation.CHANGE_EVENT_VALUE, Mutation.APPLY_HALF_OF_A_WRITE)) {
                Optional<History> mutant = mutation.apply(history, new SplittableRandom(seed));
                if (mutant.isEmpty()) continue;
                mutants++;
                int other = KvHash.of(SimulatedHistory.upTo(mutant.get().log(), last), -1);
                assertFalse(hash == other, mutation + " of seed " + seed);
            }
        }
        recordCaught("hash", mutants, "hash");
    }

    private static List<Violation> check(SimulatedLeases.Recording seen) {
        return LeaseChecker.check(seen.history(), seen.leases(), 1);
    }

    private static void assertRule(Rule rule, List<Violation> violations, String of) {
        List<Rule> violatedRules = new ArrayList<>();
        violations.forEach(violation -> violatedRules.add(violation.rule()));
        assertTrue(violatedRules.contains(rule), rule + " expected for " + of + ": " + violations);
    }

    private static void recordCaught(String checker, int mutants, Object kind) {
        assertTrue(mutants >= MIN_MUTANTS_PER_KIND, kind + " made only " + mutants);
        CAUGHT.merge(checker, mutants, Integer::sum);
    }
}

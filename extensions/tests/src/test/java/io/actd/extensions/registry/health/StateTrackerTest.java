package io.actd.extensions.registry.health;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.actd.extensions.registry.health.Probe.Verdict;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StateTrackerTest {
    /** Results are passes (+), failures (-) and rejections (!); states are passing (P) and critical (c). */
    @ParameterizedTest
    @CsvSource({"+, P", "-++, ccP", "-+-+-++, ccccccP", "+---, PPPc", "+--+--+, PPPPPPP", "+!, Pc"})
    void consecutiveResults_changeTheStateAtTheThreshold(String results, String expected) {
        var tracker = new StateTracker(CheckState.initial(0), 2, 3);
        var states = new StringBuilder();
        results.chars().forEach(result -> {
            tracker.record(new Probe.Result(Verdict.values()["+-!".indexOf(result)], ""), 1);
            states.append(tracker.state().passing() ? 'P' : 'c');
        });
        assertEquals(expected, states.toString());
    }

    @Test
    void anotherReasonForTheSameState_changesNothing() {
        var tracker = new StateTracker(CheckState.initial(5), 1, 1);
        tracker.record(Probe.Result.of(false, "first"), 6);
        tracker.record(Probe.Result.of(false, "second"), 7);
        assertEquals(new CheckState(false, "first", 5), tracker.state());
    }
}

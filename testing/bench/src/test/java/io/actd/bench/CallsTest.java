package io.actd.bench;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import org.junit.jupiter.api.Test;

class CallsTest {
    @Test
    void failedCalls_pauseLastsUntilTheNextSuccess() {
        assertEquals(
                2.5,
                pause(new Calls.Call(1, 1, "refused"), new Calls.Call(2, 7, "timeout"), new Calls.Call(3, 3.5, null)));
    }

    @Test
    void slowCallIsOvertaken_pauseEndsWithTheLaterCall() {
        assertEquals(1.5, pause(new Calls.Call(1, 5, null), new Calls.Call(2, 2.5, null)));
    }

    @Test
    void noCallSucceeds_pauseLastsFromTheFaultToTheEnd() {
        assertEquals(12, pause(new Calls.Call(-1, 4, "timeout")));
    }

    private static double pause(Calls.Call... calls) {
        return new Calls(List.of(calls)).longestPause(12);
    }
}

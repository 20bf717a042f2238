package io.actd.bench;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import org.junit.jupiter.api.Test;

class CallsTest {
    private static Calls.Call write(int member, double sent, double returned, boolean failed) {
        return new Calls.Call(member, Calls.Type.WRITE, sent, returned, failed);
    }

    @Test
    void failuresAndOtherMembers_doNotEndAPause() {
        var calls = List.of(write(0, 0, 1, true), write(1, 0, 2, false), write(0, 1, 3, false));
        assertEquals(3000, new Calls(calls).longestPauseMillis());
    }

    @Test
    void memberThatNeverRecovers_pausesUntilTheLastRequest() {
        var calls = List.of(write(0, 0, 1, false), write(0, 7, 17, true));
        assertEquals(6000, new Calls(calls).longestPauseMillis());
    }
}

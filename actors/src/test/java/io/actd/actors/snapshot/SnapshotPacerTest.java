package io.actd.actors.snapshot;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

/**
 * The rate of a transfer follows the commit latency. A chunk has 24 MiB here, so the longest interval is one second.
 */
class SnapshotPacerTest {
    private static final long MILLI = 1_000_000;

    private final SnapshotPacer pacer = new SnapshotPacer(24 << 20);
    private long now;

    private long intervalMillisAfter(int commits, long latencyMillis, boolean duringTransfer) {
        for (int i = 0; i < commits; i++) {
            now += latencyMillis * MILLI;
            pacer.onCommit(latencyMillis * MILLI, duringTransfer, now);
        }
        return pacer.intervalNanos(now) / MILLI;
    }

    @Test
    void commitsAsSlowAsBeforeTheTransfer_doNotLimitIt() {
        intervalMillisAfter(100, 80, false);
        assertEquals(0, intervalMillisAfter(100, 100, true));
    }

    @Test
    void slowCommits_reduceTheRateToItsMinimumUntilTheyEnd() {
        intervalMillisAfter(100, 2, false);
        assertTrue(intervalMillisAfter(1, 100, true) < 100);
        assertEquals(1000, intervalMillisAfter(3, 250, true));
        assertEquals(0, intervalMillisAfter(2000, 2, true));
    }

    @Test
    void commitsSlowEvenAtTheMinimumRate_stopLimitingTheTransfer() {
        intervalMillisAfter(100, 2, false);
        assertEquals(0, intervalMillisAfter(100, 100, true));
    }
}

package io.actd.actors.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.actd.actors.member.ManualClock;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** Ticks of 100 ms. */
class TickCoalescerTest {
    private final ManualClock clock = new ManualClock();
    private final TickCoalescer coalescer = new TickCoalescer(clock, Duration.ofMillis(100));

    @Test
    void oneLateTick_allTicksCount() {
        assertEquals(5, counted(0, 100, 260, 300, 400));
    }

    @Test
    void tickBurstAfterStall_countsOnce() {
        assertEquals(3, counted(100, 3_000, 3_000, 3_000, 3_001, 3_100));
    }

    private int counted(long... ticksAtMillis) {
        int counted = 0;
        for (long at : ticksAtMillis) {
            clock.set(Duration.ofMillis(at));
            if (coalescer.acceptTick()) counted++;
        }
        return counted;
    }
}

package io.actd.actors.raft;

import io.actd.persistence.environment.Clock;
import java.time.Duration;

/**
 * Coalesces bursts of ticks. After a process stall, all overdue ticks arrive at once, ahead of the messages received
 * meanwhile. Only one of them counts, or this member would mistake its own stall for a silent leader.
 */
final class TickCoalescer {
    private final Clock clock;
    private final long minIntervalNanos;
    private long lastNanos;

    /** Creates a coalescer that drops a tick arriving within a quarter of {@code tick} after the previous one. */
    TickCoalescer(Clock clock, Duration tick) {
        this.clock = clock;
        this.minIntervalNanos = tick.toNanos() / 4;
        this.lastNanos = clock.nanoTime() - minIntervalNanos;
    }

    /** Returns true if the tick that has just arrived should be processed. */
    boolean acceptTick() {
        long now = clock.nanoTime();
        if (now - lastNanos < minIntervalNanos) return false;
        lastNanos = now;
        return true;
    }
}

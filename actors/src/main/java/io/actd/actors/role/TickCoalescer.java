package io.actd.actors.role;

import io.actd.persistence.environment.Clock;
import java.time.Duration;

/**
 * Decides which ticks count. After a stall of this process all overdue ticks arrive at once, before the messages that
 * came meanwhile. Only one of them counts, or this member would take its own stall for a silence of the leader.
 */
final class TickCoalescer {
    private final Clock clock;
    private final long minIntervalNanos;
    private long lastNanos;

    /** @param tick time between two ticks; a tick that comes within a quarter of it after the last does not count */
    TickCoalescer(Clock clock, Duration tick) {
        this.clock = clock;
        this.minIntervalNanos = tick.toNanos() / 4;
        this.lastNanos = clock.nanoTime() - minIntervalNanos;
    }

    /** True if the tick that has just arrived counts. */
    boolean acceptTick() {
        long now = clock.nanoTime();
        if (now - lastNanos < minIntervalNanos) return false;
        lastNanos = now;
        return true;
    }
}

package io.actd.actors.lease;

import io.actd.actors.api.ReadApi;
import io.actd.persistence.environment.Clock;
import java.time.Duration;

/**
 * Measures the time that counts against leases. It stands still while this member has no leader or its process is
 * paused, because no lease can be renewed then. Between any two readings it advances by at most the real time, so it
 * never makes a lease expire early. Confined to the {@link Lessor}, which reads it at every tick, and more often while
 * it has leases to expire.
 */
final class LeaseClock {
    private final ReadApi member;
    private final Clock clock;
    private final long tickNanos;

    private long lastReadNanos;
    private long lastClientNanos;
    private boolean hadLeader;
    private long elapsedNanos;

    /** Until {@link #elapsedNanos} exceeds this, another pause means that the process is slow all the time. */
    private long slowUntilNanos = -1;

    /** The last term in which this member knew a leader; 0 if there is none. */
    private long term;

    private long termStartMillis;
    private long previousTermMillis = Long.MAX_VALUE;

    LeaseClock(ReadApi member, Clock clock, Duration tick) {
        this.member = member;
        this.clock = clock;
        this.tickNanos = tick.toNanos();
    }

    /** Returns the milliseconds that have counted since this clock was created. */
    long nowMillis() {
        var status = member.status();
        long nanos = clock.nanoTime();
        // A test may advance the member's clock to expire leases. That is no pause, because clients see none.
        long clientNanos = clock.clientNanoTime();
        if (hadLeader && status.hasLeader()) advance(nanos - lastReadNanos, clientNanos - lastClientNanos);
        lastClientNanos = clientNanos;
        lastReadNanos = nanos;
        hadLeader = status.hasLeader();
        long now = elapsedNanos / 1_000_000;
        if (hadLeader && status.term() != term) {
            if (term != 0) previousTermMillis = now - termStartMillis;
            term = status.term();
            termStartMillis = now;
        }
        return now;
    }

    /**
     * Adds the time that has passed, unless the process was paused. More than one and a half ticks without a reading
     * reveal a pause. Repeated ones count as a tick, so that leases expire.
     */
    private void advance(long nanos, long clientNanos) {
        if (Math.min(nanos, clientNanos) <= tickNanos + tickNanos / 2) {
            elapsedNanos += nanos;
            return;
        }
        if (elapsedNanos <= slowUntilNanos) elapsedNanos += tickNanos;
        slowUntilNanos = elapsedNanos + tickNanos;
    }

    /** Returns for how long this member knew the previous leader; {@link Long#MAX_VALUE} if it knew none. */
    long previousTermMillis() {
        return previousTermMillis;
    }
}

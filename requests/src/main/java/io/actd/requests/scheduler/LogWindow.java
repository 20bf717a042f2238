package io.actd.requests.scheduler;

import io.actd.persistence.environment.Clock;
import java.util.concurrent.TimeUnit;

/**
 * How much of this member's small commands may be in the log without being applied. The log is first in, first out, so
 * whatever waits in it delays all clients; what waits before it can be ordered fairly. Like BBR's congestion window,
 * the limit is a small multiple of the throughput times the latency without queuing, so it grows with the distance
 * between the members and the time of an fsync. Only a full window shows what the log can do, so a quiet time does not
 * close it. Thread-safe.
 */
final class LogWindow {
    /** The CPU time of any command, expressed in the bytes of a value that take as long. */
    static final long COMMAND_COST = 4 << 10;

    static final int MIN_COMMANDS = 16;
    static final long MAX_COST = 2048 * COMMAND_COST;

    /** Queuing that is always accepted, because larger batches take less CPU time. */
    private static final long ACCEPTED_DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

    /**
     * If nothing is applied for this long, the waiting commands are admitted, so that they fail with etcd's timeouts
     * (spec OP-61).
     */
    static final long STALL_NANOS = TimeUnit.SECONDS.toNanos(3);

    /**
     * The time constant with which the base latency decays. A value from a slow phase would otherwise keep the log long
     * for good.
     */
    private static final double DECAY_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** Few commands move the base latency as far in this time as many would. */
    private static final double AVERAGING_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    /** The time that the log is assumed to need for a command while the clients do not keep it busy. */
    private static final long ASSUMED_COMMAND_NANOS = TimeUnit.MICROSECONDS.toNanos(250);

    private final long maxCost;
    private final Clock clock;
    private volatile long limit = MIN_COMMANDS * COMMAND_COST;
    /** When the window was found full after the last applied command; 0 if it was not. */
    private volatile long fullSinceNanos;

    // Guarded by this.
    /** The moving average of the latency of commands that found the log short. */
    private double baseNanos;

    private long minNanos = Long.MAX_VALUE;
    private long intervalStartNanos;
    private long intervalCost;
    private boolean fullInInterval;
    private long lastAppliedNanos;

    LogWindow(long maxCost, Clock clock) {
        this.maxCost = Math.clamp(maxCost, limit, MAX_COST);
        this.clock = clock;
        this.intervalStartNanos = clock.nanoTime();
        this.lastAppliedNanos = intervalStartNanos;
    }

    boolean hasRoom(long usedCost) {
        if (usedCost < limit) return true;
        long since = fullSinceNanos;
        if (since == 0) fullSinceNanos = clock.nanoTime() | 1;
        return since != 0 && clock.nanoTime() - since > STALL_NANOS && usedCost < maxCost;
    }

    /**
     * Records the latency and the cost of an applied command, and adjusts the limit at the end of each interval.
     *
     * @param entriesPerMember the entries that were applied while the command was pending, divided by the number of
     *     members
     */
    synchronized void onApplied(long cost, long startNanos, long nowNanos, long entriesPerMember) {
        if (fullSinceNanos != 0) {
            fullSinceNanos = 0;
            fullInInterval = true;
        }
        long idleNanos = startNanos - lastAppliedNanos;
        double weight = Math.clamp((nowNanos - lastAppliedNanos) / AVERAGING_NANOS, 1.0 / (4 * MIN_COMMANDS), 1);
        lastAppliedNanos = nowNanos;

        long latency = nowNanos - startNanos;
        minNanos = Math.min(minNanos, latency);
        // The log is short if it holds at most twice what the smallest window admits of such commands.
        if (entriesPerMember <= 2 * Math.ceilDiv(MIN_COMMANDS * COMMAND_COST, cost)) {
            // The limit of each sample keeps one pause from opening the window.
            baseNanos += (Math.min((double) latency, 2 * baseNanos) - baseNanos) * weight;
        }
        baseNanos = Math.max(baseNanos, (double) Math.max(1, minNanos));

        intervalCost += cost;
        double targetNanos = 2 * baseNanos + ACCEPTED_DELAY_NANOS;
        long elapsed = nowNanos - intervalStartNanos;
        if (elapsed < targetNanos) return;
        long wanted = (long) (intervalCost * targetNanos / elapsed);
        if (!fullInInterval || idleNanos > targetNanos) {
            wanted = Math.max(wanted, (long) (COMMAND_COST * targetNanos / ASSUMED_COMMAND_NANOS));
        }
        limit = Math.clamp(Math.max(wanted, limit - limit / 8), MIN_COMMANDS * COMMAND_COST, maxCost);
        baseNanos /= 1 + (elapsed - Math.max(0, idleNanos)) / DECAY_NANOS;
        intervalStartNanos = nowNanos;
        intervalCost = 0;
        fullInInterval = false;
    }
}

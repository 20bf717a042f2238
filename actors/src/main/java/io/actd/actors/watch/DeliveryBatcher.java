package io.actd.actors.watch;

import io.actd.persistence.environment.Clock;
import java.time.Duration;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * Lets the deliveries of busy streams collect for a few milliseconds, because sending costs far more for each batch
 * than for each event. It does so only while the member is short of CPU time, which shows in that the streams are
 * working for most of the time. A revision must also have reached many streams, and the delay must yield batches: a
 * writer may be waiting for its watchers. Confined to the {@link WatchHub}.
 */
final class DeliveryBatcher {
    static final int MIN_STREAMS = 8;
    static final Duration MAX_DELAY = Duration.ofMillis(10);
    /** The time over which the share of work is measured. */
    static final Duration INTERVAL = Duration.ofMillis(100);

    /** How long a shortage counts. Batching ends it, so it can only be measured again without batching. */
    static final Duration SHORTAGE_DURATION = Duration.ofSeconds(2);

    private static final long DELAY_NANOS_PER_STREAM = 300_000;
    private static final int MAX_DELIVERIES = 32;
    private static final long MAX_BYTES = 64 << 10;
    private static final int ROUNDS_AFTER_USELESS_DELAY = 32;

    private final Clock clock;
    private final Runnable onDue;
    private final Set<WatcherGroup.Subscriber> delayed = new LinkedHashSet<>();
    private int roundsInDelay;
    private int roundsWithoutDelay;

    /** The live messages that all streams together have not acknowledged. */
    private int unhandledMessages;

    private long lastChangeNanos;
    private long intervalStartNanos;

    /** The time of this interval in which any message was unacknowledged. */
    private long busyNanos;

    private long shortUntilNanos;

    /**
     * Creates a batcher that delays no stream yet.
     *
     * @param onDue runs on a timer thread when {@link #takeDue} should be called
     */
    DeliveryBatcher(Clock clock, Runnable onDue) {
        this.clock = clock;
        this.onDue = onDue;
        this.lastChangeNanos = clock.nanoTime();
        this.intervalStartNanos = lastChangeNanos;
        this.shortUntilNanos = lastChangeNanos;
    }

    /** Records that streams were sent this many live messages, or, if it is negative, are done with them. */
    void addUnhandled(int messages) {
        if (unhandledMessages == 0 || unhandledMessages + messages == 0) measure();
        unhandledMessages += messages;
    }

    private void measure() {
        long now = clock.nanoTime();
        if (unhandledMessages > 0) busyNanos += now - lastChangeNanos;
        lastChangeNanos = now;
        long elapsedNanos = now - intervalStartNanos;
        if (elapsedNanos < INTERVAL.toNanos()) return;
        if (busyNanos > elapsedNanos / 2) shortUntilNanos = now + SHORTAGE_DURATION.toNanos();
        intervalStartNanos = now;
        busyNanos = 0;
    }

    private boolean isShortOfCpuTime() {
        measure();
        return shortUntilNanos - lastChangeNanos > 0;
    }

    boolean delays(WatcherGroup.Subscriber stream) {
        return stream.deliveryCount() < MAX_DELIVERIES
                && stream.deliveryBytes() < MAX_BYTES
                && delayed.contains(stream);
    }

    /**
     * Records that these streams have got deliveries, whether delayed or not. If they are many, it may start a delay.
     */
    void onRound(Collection<WatcherGroup.Subscriber> reached) {
        if (reached.size() < MIN_STREAMS) return;
        if (!delayed.isEmpty()) {
            roundsInDelay++;
        } else if (roundsWithoutDelay > 0) {
            roundsWithoutDelay--;
        } else if (isShortOfCpuTime()) {
            delayed.addAll(reached);
            long delayNanos = Math.min(MAX_DELAY.toNanos(), reached.size() * DELAY_NANOS_PER_STREAM);
            clock.schedule(Duration.ofNanos(delayNanos), onDue);
        }
    }

    /** Ends the delay, and returns the streams that have deliveries. */
    List<WatcherGroup.Subscriber> takeDue() {
        if (roundsInDelay == 1) roundsWithoutDelay = ROUNDS_AFTER_USELESS_DELAY;
        roundsInDelay = 0;
        var due = delayed.stream().filter(stream -> stream.deliveryCount() > 0).toList();
        delayed.clear();
        return due;
    }
}

package io.actd.actors.watch;

import java.time.Duration;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Lets the deliveries of busy streams collect for a few milliseconds, because sending costs far more for each batch
 * than for each event. It does so only after a revision has reached many streams, and only while that yields batches: a
 * writer may be waiting for its watchers. Confined to the {@link WatchHub}.
 */
final class DeliveryBatcher {
    static final int MIN_STREAMS = 8;
    static final Duration MAX_DELAY = Duration.ofMillis(10);
    private static final long DELAY_NANOS_PER_STREAM = 300_000;
    private static final int MAX_DELIVERIES = 32;
    private static final long MAX_BYTES = 64 << 10;
    private static final int ROUNDS_AFTER_USELESS_DELAY = 32;

    private final Consumer<Duration> timer;
    private final Set<WatcherGroup.Subscriber> delayed = new LinkedHashSet<>();
    private int roundsInDelay;
    private int roundsWithoutDelay;

    /**
     * Creates a batcher that delays no stream yet.
     *
     * @param timer sees to a call of {@link #takeDue} after this time
     */
    DeliveryBatcher(Consumer<Duration> timer) {
        this.timer = timer;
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
        } else {
            delayed.addAll(reached);
            timer.accept(Duration.ofNanos(Math.min(MAX_DELAY.toNanos(), reached.size() * DELAY_NANOS_PER_STREAM)));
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

package io.actd.node.tracing;

import java.time.Instant;
import java.util.concurrent.TimeUnit;

/** One instant on both clocks: spans need wall-clock times, while durations come from {@link System#nanoTime}. */
record SpanTimestamp(Instant instant, long nanoTime) {
    static SpanTimestamp now() {
        return new SpanTimestamp(Instant.now(), System.nanoTime());
    }

    /** Converts a {@link System#nanoTime} value to nanoseconds since the epoch. */
    long epochNanos(long at) {
        return TimeUnit.SECONDS.toNanos(instant.getEpochSecond()) + instant.getNano() + at - nanoTime;
    }
}

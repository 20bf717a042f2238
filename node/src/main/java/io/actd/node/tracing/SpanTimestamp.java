package io.actd.node.tracing;

import java.time.Instant;
import java.util.concurrent.TimeUnit;

/** One moment on both clocks: spans have times of day, durations come from {@link System#nanoTime}. */
record SpanTimestamp(Instant instant, long nanoTime) {
    static SpanTimestamp now() {
        return new SpanTimestamp(Instant.now(), System.nanoTime());
    }

    /** Nanoseconds since 1970 at that {@link System#nanoTime}. */
    long epochNanos(long at) {
        return TimeUnit.SECONDS.toNanos(instant.getEpochSecond()) + instant.getNano() + at - nanoTime;
    }
}

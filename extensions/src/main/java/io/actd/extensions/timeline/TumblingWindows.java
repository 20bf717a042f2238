package io.actd.extensions.timeline;

import java.time.Duration;
import java.util.function.Supplier;

/**
 * A value for the current window of time, and one for the window before it. Thread-safe; only a new window takes a
 * lock.
 */
final class TumblingWindows<T> {
    /** The two values, which cover the time from {@code startNanos} until before {@code endNanos}. */
    record Recent<T>(T previous, T current, long startNanos, long endNanos) {}

    private final long windowNanos;
    private final Supplier<T> empty;
    private volatile Recent<T> recent;

    TumblingWindows(Duration window, long nowNanos, Supplier<T> empty) {
        this.windowNanos = window.toNanos();
        this.empty = empty;
        this.recent = new Recent<>(empty.get(), empty.get(), nowNanos, nowNanos + windowNanos);
    }

    Recent<T> at(long nowNanos) {
        var known = recent;
        return nowNanos - known.endNanos < 0 ? known : advance(nowNanos);
    }

    private synchronized Recent<T> advance(long nowNanos) {
        var old = recent;
        if (nowNanos - old.endNanos < 0) return old;
        long skipped = (nowNanos - old.endNanos) / windowNanos;
        long start = old.endNanos + skipped * windowNanos;
        recent = new Recent<>(
                skipped == 0 ? old.current : empty.get(), empty.get(), start - windowNanos, start + windowNanos);
        return recent;
    }
}

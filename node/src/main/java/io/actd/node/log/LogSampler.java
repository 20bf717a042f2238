package io.actd.node.log;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.filter.Filter;
import ch.qos.logback.core.spi.FilterReply;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.concurrent.atomic.AtomicLongArray;

/**
 * Samples the log: for each level and message, the first 100 lines of a second pass, then every 100th (spec OP-86).
 * Messages with the same hash share a counter, which bounds memory but may drop a rare line during a flood.
 */
final class LogSampler extends Filter<ILoggingEvent> {
    private static final int SLOTS = 4096;
    private static final int INITIAL = 100;
    private static final int THEREAFTER = 100;

    private final AtomicLongArray second = new AtomicLongArray(SLOTS);
    private final AtomicIntegerArray count = new AtomicIntegerArray(SLOTS);

    private final boolean fatalOnly;

    LogSampler(boolean fatalOnly) {
        this.fatalOnly = fatalOnly;
    }

    @Override
    public FilterReply decide(ILoggingEvent event) {
        if (LogLevels.isFatal(event)) return FilterReply.NEUTRAL;
        if (fatalOnly) return FilterReply.DENY;
        var slot = Math.floorMod(
                event.getMessage().hashCode() * 31 + event.getLevel().toInt(), SLOTS);
        var now = event.getTimeStamp() / 1000;
        var last = second.get(slot);
        if (last != now && second.compareAndSet(slot, last, now)) count.set(slot, 0);
        var n = count.incrementAndGet(slot);
        return n <= INITIAL || n % THEREAFTER == 0 ? FilterReply.NEUTRAL : FilterReply.DENY;
    }
}

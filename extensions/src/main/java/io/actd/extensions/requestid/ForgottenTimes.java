package io.actd.extensions.requestid;

import java.nio.ByteBuffer;
import java.util.Map;
import java.util.TreeMap;

/**
 * A set of times that only grows, in constant space: when it has too many intervals, it fills the smallest gap. A
 * single upper bound would not do, because one time from a clock that was a year ahead would cover that whole year.
 */
final class ForgottenTimes {
    private static final int MAX_INTERVALS = 16;
    static final int MAX_BYTES = MAX_INTERVALS * 2 * Long.BYTES;

    /** The first and last time of disjoint intervals. */
    private final TreeMap<Long, Long> intervals = new TreeMap<>();

    /** Returns {@code time} if it is not in the set, and otherwise the time after its interval. */
    long skip(long time) {
        var interval = intervals.floorEntry(time);
        return interval == null ? time : Math.max(time, interval.getValue() + 1);
    }

    /** Adds the times from {@code first} to {@code last}, inclusive. */
    void add(long first, long last) {
        for (var other = intervals.floorEntry(last);
                other != null && other.getValue() >= first;
                other = intervals.floorEntry(last)) {
            first = Math.min(first, other.getKey());
            last = Math.max(last, other.getValue());
            intervals.remove(other.getKey());
        }
        intervals.put(first, last);
        if (intervals.size() > MAX_INTERVALS) fillSmallestGap();
    }

    private void fillSmallestGap() {
        long from = 0;
        long length = Long.MAX_VALUE;
        for (Map.Entry<Long, Long> interval : intervals.entrySet()) {
            var next = intervals.higherKey(interval.getKey());
            if (next == null || next - interval.getValue() >= length) continue;
            from = interval.getValue();
            length = next - from;
        }
        add(from, from + length);
    }

    void writeTo(ByteBuffer out) {
        intervals.forEach((first, last) -> out.putLong(first).putLong(last));
    }

    void readFrom(ByteBuffer in) {
        while (in.hasRemaining()) intervals.put(in.getLong(), in.getLong());
    }
}

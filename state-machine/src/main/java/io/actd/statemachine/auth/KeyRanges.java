package io.actd.statemachine.auth;

import com.google.protobuf.ByteString;
import io.actd.protocol.auth.Permission;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The union of several permissions' ranges, as ascending intervals that neither overlap nor touch. Every covered range
 * therefore lies within a single interval, which a binary search finds. Immutable.
 */
record KeyRanges(List<Interval> intervals) {
    private static final ByteString OPEN_END = ByteString.copyFrom(new byte[1]);
    private static final Comparator<Interval> BY_START = Comparator.comparing(Interval::start, Arrays::compareUnsigned);

    static final KeyRanges ALL = new KeyRanges(List.of(new Interval(new byte[0], null)));

    /** {@code end} is exclusive, and null for no upper bound. */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    record Interval(byte[] start, byte @Nullable [] end) {}

    static KeyRanges of(List<Permission> permissions) {
        var given = new ArrayList<Interval>(permissions.size());
        for (var one : permissions) {
            given.add(new Interval(one.getKey().toByteArray(), end(one.getKey(), one.getRangeEnd())));
        }
        return merge(given);
    }

    static KeyRanges union(List<KeyRanges> all) {
        var given = new ArrayList<Interval>();
        for (var ranges : all) given.addAll(ranges.intervals);
        return merge(given);
    }

    private static KeyRanges merge(List<Interval> given) {
        given.sort(BY_START);
        var merged = new ArrayList<Interval>();
        for (var next : given) {
            var last = merged.isEmpty() ? null : merged.getLast();
            if (last == null || (last.end != null && Arrays.compareUnsigned(last.end, next.start) < 0)) {
                merged.add(next);
            } else if (reaches(next.end, last.end)) {
                merged.set(merged.size() - 1, new Interval(last.start, next.end));
            }
        }
        return new KeyRanges(List.copyOf(merged));
    }

    /**
     * Returns the furthest end of the intervals that contain the key: null for no upper bound, and the key if there is
     * no such interval.
     */
    static byte @Nullable [] furthestEnd(List<KeyRanges> all, byte[] key) {
        var reached = key;
        for (var ranges : all) {
            var interval = ranges.lastNotAfter(key);
            if (interval == null) continue;
            if (interval.end == null) return null;
            if (!reaches(reached, interval.end)) reached = interval.end;
        }
        return reached;
    }

    private @Nullable Interval lastNotAfter(byte[] key) {
        int found = Collections.binarySearch(intervals, new Interval(key, null), BY_START);
        int last = found >= 0 ? found : -found - 2;
        return last < 0 ? null : intervals.get(last);
    }

    /** Returns the exclusive end of a range as in spec K-1 to K-3. For a single key, that is its successor. */
    static byte @Nullable [] end(ByteString key, ByteString rangeEnd) {
        if (rangeEnd.equals(OPEN_END)) return null;
        return (rangeEnd.isEmpty() ? key.concat(OPEN_END) : rangeEnd).toByteArray();
    }

    static boolean reaches(byte @Nullable [] end, byte @Nullable [] other) {
        return end == null || (other != null && Arrays.compareUnsigned(end, other) >= 0);
    }
}

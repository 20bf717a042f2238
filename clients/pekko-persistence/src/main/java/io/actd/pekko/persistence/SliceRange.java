package io.actd.pekko.persistence;

import io.actd.client.Bytes;
import io.actd.client.Keys;
import io.actd.protocol.PluginKeys;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;
import org.apache.pekko.projection.BySlicesSourceProvider;
import org.apache.pekko.projection.javadsl.SourceProvider;

/**
 * One of the ranges of {@code sliceRanges}, with inclusive bounds. Two such ranges are disjoint, or one contains the
 * other.
 */
record SliceRange(int min, int max) {
    /** Pekko's number of slices is not configurable. */
    private static final int SLICES = 1024;

    private static final Pattern KEY = Pattern.compile(PluginKeys.SLICES_PATTERN);

    SliceRange {
        int size = max - min + 1;
        if (min < 0 || max >= SLICES || size <= 0 || SLICES % size != 0 || min % size != 0) {
            throw new IllegalArgumentException("the slices " + min + " to " + max + " are not a result of sliceRanges");
        }
    }

    /** The range of a source; empty if it is not a query by slices. */
    static Optional<SliceRange> of(SourceProvider<?, ?> source) {
        return source instanceof BySlicesSourceProvider slices
                ? Optional.of(new SliceRange(slices.minSlice(), slices.maxSlice()))
                : Optional.empty();
    }

    static Optional<SliceRange> parse(String key) {
        var bounds = KEY.matcher(key);
        return bounds.matches()
                ? Optional.of(new SliceRange(Integer.parseInt(bounds.group(1)), Integer.parseInt(bounds.group(2))))
                : Optional.empty();
    }

    String key() {
        return PluginKeys.SLICES + String.format(Locale.ROOT, "%04d-%04d", min, max);
    }

    boolean overlaps(SliceRange other) {
        return min <= other.max && other.min <= max;
    }

    /** The larger ranges that contain this one, smallest first. */
    List<SliceRange> enclosing() {
        var ranges = new ArrayList<SliceRange>();
        for (int size = 2 * (max - min + 1); size <= SLICES; size *= 2) {
            int start = min - min % size;
            ranges.add(new SliceRange(start, start + size - 1));
        }
        return ranges;
    }

    /** The half of this range that does not contain a smaller one. */
    SliceRange halfWithout(SliceRange inner) {
        int middle = (min + max + 1) / 2;
        return inner.min < middle ? new SliceRange(middle, max) : new SliceRange(min, middle - 1);
    }

    /**
     * The keys of all ranges that share a slice with this one: first those that begin in it, and then up to ten that
     * begin before it.
     */
    List<Keys> overlapping(String prefix) {
        var keys = new ArrayList<Keys>();
        keys.add(Keys.range(firstKey(prefix, min), firstKey(prefix, max + 1)));
        for (var outer : enclosing()) {
            if (outer.min < min) keys.add(Keys.key(prefix + outer.key()));
        }
        return keys;
    }

    private static Bytes firstKey(String prefix, int slice) {
        return Bytes.of(prefix + PluginKeys.SLICES + String.format(Locale.ROOT, "%04d", slice));
    }
}

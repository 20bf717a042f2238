package io.actd.persistence.wal;

import java.util.HexFormat;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * The file name of a segment (spec FM-6). Names sort in sequence order.
 *
 * @param sequence the number of the segment in the WAL, from 0
 * @param firstIndex the index of the first entry that the segment may hold; 0 in the first segment of a new WAL
 */
record SegmentName(long sequence, long firstIndex) {
    static final SegmentName FIRST = new SegmentName(0, 0);
    static final String SUFFIX = ".wal";

    private static final Pattern PATTERN = Pattern.compile("([0-9a-f]{16})-([0-9a-f]{16})\\.wal");

    static Optional<SegmentName> parse(String name) {
        var m = PATTERN.matcher(name);
        if (!m.matches()) return Optional.empty();
        return Optional.of(
                new SegmentName(HexFormat.fromHexDigitsToLong(m.group(1)), HexFormat.fromHexDigitsToLong(m.group(2))));
    }

    @Override
    public String toString() {
        return "%016x-%016x".formatted(sequence, firstIndex) + SUFFIX;
    }
}

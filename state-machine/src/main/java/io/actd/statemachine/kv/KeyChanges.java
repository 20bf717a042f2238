package io.actd.statemachine.kv;

import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;
import com.google.common.collect.TreeRangeSet;
import com.google.protobuf.ByteString;
import io.actd.persistence.mvcc.index.KeyRange;
import java.nio.charset.StandardCharsets;
import java.util.NavigableSet;
import java.util.TreeSet;

/**
 * The keys that some operations put, and the ranges that they delete. An operation on one key or range takes amortized
 * logarithmic time, whichever keys a client chooses.
 */
final class KeyChanges {
    // Strings with one character for each byte are comparable, and have the order of the keys.
    private final NavigableSet<String> puts = new TreeSet<>();
    private final RangeSet<String> deletes = TreeRangeSet.create();

    /** Adds a put. Returns false if the key was put already. */
    boolean put(ByteString key) {
        return puts.add(text(key));
    }

    /** Adds a delete, and forgets the puts that it covers. */
    void delete(KeyRange range) {
        var from = text(range.key());
        if (range.isOpen()) {
            puts.tailSet(from).clear();
            deletes.add(Range.atLeast(from));
            return;
        }
        var to = range.isSingle() ? from + '\0' : text(range.end());
        if (from.compareTo(to) >= 0) return; // spec K-3
        puts.subSet(from, to).clear();
        deletes.add(Range.closedOpen(from, to));
    }

    /** Returns whether any delete covers the key. */
    boolean deletes(ByteString key) {
        return deletes.contains(text(key));
    }

    /** Returns whether these changes put or delete a key that the others put. Visits the smaller of the two. */
    boolean changesPutOf(KeyChanges other) {
        if (other.size() <= size()) {
            return other.puts.stream().anyMatch(key -> puts.contains(key) || deletes.contains(key));
        }
        return puts.stream().anyMatch(other.puts::contains)
                || deletes.asRanges().stream().anyMatch(other::putsWithin);
    }

    private boolean putsWithin(Range<String> range) {
        var first = puts.ceiling(range.lowerEndpoint());
        return first != null && range.contains(first);
    }

    /**
     * Returns all puts and deletes of both, which must not be used afterwards. The smaller is added to the larger, so
     * repeated unions take O(n log n) insertions in any order.
     */
    KeyChanges union(KeyChanges other) {
        if (other.size() > size()) return other.union(this);
        puts.addAll(other.puts);
        deletes.addAll(other.deletes);
        return this;
    }

    private int size() {
        return puts.size() + deletes.asRanges().size();
    }

    private static String text(ByteString key) {
        return key.toString(StandardCharsets.ISO_8859_1);
    }
}

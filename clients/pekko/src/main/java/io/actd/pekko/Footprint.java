package io.actd.pekko;

import io.actd.client.Bytes;
import io.actd.client.Keys;
import io.actd.client.Op;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/** The keys that an operation may read or write, and its size. */
final class Footprint {
    private static final Bytes UNBOUNDED = Keys.all().end();

    /** Sorted by their first keys. */
    private final List<Keys> ranges = new ArrayList<>();

    private long bytes;

    Footprint(Op op) {
        add(op);
        ranges.sort(Comparator.comparing(Keys::from));
    }

    private void add(Op op) {
        if (op instanceof Op.Put put) {
            add(put.sequential() ? Keys.prefix(put.key()) : Keys.key(put.key()), put.value());
        } else if (op instanceof Op.Delete delete) {
            add(delete.keys(), Bytes.EMPTY);
        } else if (op instanceof Op.Get get) {
            add(get.keys(), Bytes.EMPTY);
        } else {
            var txn = (Op.Txn) op;
            for (var condition : txn.conditions()) add(condition.keys(), condition.value());
            txn.then().forEach(this::add);
            txn.otherwise().forEach(this::add);
        }
    }

    private void add(Keys keys, Bytes value) {
        ranges.add(keys);
        bytes += (long) keys.from().length() + keys.end().length() + value.length();
    }

    /** The size of all keys and values in the request. */
    long bytes() {
        return bytes;
    }

    /** Whether a key is in both footprints. Takes time in proportion to their numbers of ranges. */
    boolean overlaps(Footprint other) {
        int own = 0;
        int theirs = 0;
        while (own < ranges.size() && theirs < other.ranges.size()) {
            if (endsBefore(ranges.get(own), other.ranges.get(theirs))) own++;
            else if (endsBefore(other.ranges.get(theirs), ranges.get(own))) theirs++;
            else return true;
        }
        return false;
    }

    private static boolean endsBefore(Keys first, Keys second) {
        if (first.isSingleKey()) return first.from().compareTo(second.from()) < 0;
        return !first.end().equals(UNBOUNDED) && first.end().compareTo(second.from()) <= 0;
    }
}

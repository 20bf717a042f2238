package io.actd.extensions.timetravel;

import com.google.protobuf.ByteString;
import io.actd.extensions.api.Prefixes;
import io.actd.persistence.mvcc.MvccStore;
import io.actd.persistence.mvcc.index.KeyHistory;
import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.persistence.mvcc.index.KeySlice;
import io.actd.persistence.mvcc.read.RangeSelection;
import io.actd.protocol.extension.RevisionSummary;
import io.actd.protocol.mvcc.Event;
import io.actd.protocol.mvcc.KeyValue;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.TreeMap;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Reads how a key range has changed. Each method visits the keys of the range once in the index, and reads only the
 * records that it returns. Unlike that of a {@link HistoryReader}, its cost does not depend on the writes to other
 * keys.
 *
 * <p>Results do not depend on the progress of a compaction at or below the oldest revision that they are asked for. A
 * caller other than the writer must check {@link MvccStore#compactedRevision} afterwards, and expect a
 * {@link ReadCompactedException}.
 */
final class RangeHistory {
    /** The size of the records that are in memory at once, unless a single change needs more. */
    static final int PAGE_BYTES = 1 << 20;

    /** The place of a change in the order of all changes. */
    record Position(long main, int sub) implements Comparable<Position> {
        /** Returns the position between a revision and the next. */
        static Position endOf(long revision) {
            return new Position(revision, Integer.MAX_VALUE);
        }

        @Override
        public int compareTo(Position other) {
            return main == other.main ? Integer.compare(sub, other.sub) : Long.compare(main, other.main);
        }
    }

    /** The changes that a page omits. It needs only the index, so an omitted change is never read. */
    record Filter(boolean deletesOnly, Prefixes excluded) {}

    /**
     * One page of changes.
     *
     * @param events with {@code prev_kv}
     * @param summaries one for each event of {@link #revisions}, otherwise empty
     * @param last the exclusive bound of the next page, or null if there is none
     */
    record Page(
            List<Event> events,
            List<RevisionSummary> summaries,
            @Nullable Position last) {}

    /**
     * Upper bounds for the work of {@link #differences}.
     *
     * @param keys the keys that it compares
     * @param bytes the size of their records at both revisions
     * @param oldKeys how many of these keys existed at the earlier revision
     * @param oldKeyBytes the size of those keys
     * @param oldBytes the size of their key-values at that revision
     */
    record Extent(long keys, long bytes, long oldKeys, long oldKeyBytes, long oldBytes) {}

    /** A key at two revisions; null where it did not exist. */
    record Difference(@Nullable KeyValue earlier, @Nullable KeyValue later) {}

    /** Two positions in the history of a key; -1 where the key did not exist. */
    private record Pair(KeyHistory history, int earlier, int later) {
        int bytes(int at) {
            return at < 0 ? 0 : history.recordBytes(at);
        }

        long bytes() {
            return (long) bytes(earlier) + bytes(later);
        }
    }

    private record Change(Position position, KeyHistory history, int at) {}

    /** Counts the changes of one revision. */
    private static final class RevisionCounter {
        private static final int MAX_PREFIX_BYTES = 256;

        private final RevisionSummary.Builder counts = RevisionSummary.newBuilder();
        private Change first;
        private byte[] prefix;

        RevisionCounter(Change change, byte[] key) {
            first = change;
            prefix = Arrays.copyOf(key, Math.min(key.length, MAX_PREFIX_BYTES));
        }

        void add(Change change, byte[] key) {
            if (change.position.compareTo(first.position) < 0) first = change;
            int common = Arrays.mismatch(prefix, key);
            if (common >= 0 && common < prefix.length) prefix = Arrays.copyOf(prefix, common);
            if (change.history.isTombstone(change.at)) counts.setDeleted(counts.getDeleted() + 1);
            else if (live(change.history, change.at - 1) < 0) counts.setCreated(counts.getCreated() + 1);
            else counts.setUpdated(counts.getUpdated() + 1);
        }

        RevisionSummary summary() {
            return counts.setPrefix(ByteString.copyFrom(prefix)).build();
        }
    }

    private final KeySlice slice;
    private final MvccStore store;

    RangeHistory(MvccStore store, KeyRange range) {
        this.slice = store.index().keys(range);
        this.store = store;
    }

    /**
     * Returns the first changes between two positions, both exclusive: at most {@code limit}, and about
     * {@link #PAGE_BYTES}.
     */
    Page changes(Position after, Position before, Filter filter, boolean newestFirst, int limit) {
        var found = firstChanges(after, before, filter, newestFirst, limit + 1);
        var events = events(found, limit, after.main);
        return new Page(events, List.of(), events.size() < found.size() ? found.get(events.size() - 1).position : null);
    }

    /** Like {@link #changes}, with the first change and a summary of each revision in {@code (after, to]}. */
    Page revisions(long after, long to, Filter filter, boolean newestFirst, int limit) {
        var found = firstRevisions(after, to, filter, newestFirst, limit + 1);
        var events = events(found.stream().map(counter -> counter.first).toList(), limit, after);
        var summaries = found.stream()
                .limit(events.size())
                .map(RevisionCounter::summary)
                .toList();
        if (events.size() == found.size()) return new Page(events, summaries, null);
        long last = events.getLast().getKv().getModRevision();
        return new Page(events, summaries, Position.endOf(newestFirst ? last - 1 : last));
    }

    /**
     * Counts the changes of the oldest or newest {@code limit} revisions in {@code (after, to]}. A revision that is
     * dropped for a better one cannot return, so the counts of those that remain are complete.
     */
    private List<RevisionCounter> firstRevisions(long after, long to, Filter filter, boolean newestFirst, int limit) {
        Comparator<Long> order = newestFirst ? Comparator.reverseOrder() : Comparator.naturalOrder();
        var best = new TreeMap<Long, RevisionCounter>(order);
        visit(after, to, filter, newestFirst, (change, keys) -> {
            long revision = change.position.main;
            if (best.size() == limit && order.compare(revision, best.lastKey()) > 0) return false;
            var key = keys.key();
            best.computeIfAbsent(revision, absent -> new RevisionCounter(change, key))
                    .add(change, key);
            if (best.size() > limit) best.pollLastEntry();
            return true;
        });
        return List.copyOf(best.values());
    }

    /** Reads as many of the changes as fit in a page. */
    private List<Event> events(List<Change> found, int limit, long oldestRevision) {
        var pairs = new ArrayList<Pair>();
        long bytes = 0;
        for (var change : found) {
            var pair = new Pair(change.history, live(change.history, change.at - 1), live(change.history, change.at));
            bytes += pair.bytes();
            if (pairs.size() == limit || (bytes > PAGE_BYTES && !pairs.isEmpty())) break;
            pairs.add(pair);
        }
        var events = new ArrayList<Event>();
        for (var change : read(pairs, oldestRevision)) {
            var event = Event.newBuilder();
            if (change.earlier != null) event.setPrevKv(change.earlier);
            if (change.later != null) {
                event.setKv(change.later);
            } else {
                long revision = found.get(events.size()).position.main;
                event.setType(Event.EventType.DELETE)
                        .setKv(KeyValue.newBuilder()
                                .setKey(event.getPrevKv().getKey())
                                .setModRevision(revision));
            }
            events.add(event.build());
        }
        return events;
    }

    private List<Change> firstChanges(Position after, Position before, Filter filter, boolean newestFirst, int limit) {
        Comparator<Change> ascending = Comparator.comparing(Change::position);
        var order = newestFirst ? ascending.reversed() : ascending;
        var best = new PriorityQueue<>(order.reversed());
        visit(after.main - 1, before.main, filter, newestFirst, (change, keys) -> {
            if (change.position.compareTo(after) <= 0 || change.position.compareTo(before) >= 0) return true;
            if (best.size() == limit && order.compare(change, Objects.requireNonNull(best.peek())) > 0) return false;
            best.add(change);
            if (best.size() > limit) best.remove();
            return true;
        });
        return best.stream().sorted(order).toList();
    }

    /**
     * Passes the changes in {@code (after, to]} to the visitor, key by key. If it returns false, the rest of that key
     * is skipped.
     */
    private void visit(
            long after, long to, Filter filter, boolean newestFirst, BiPredicate<Change, KeySlice.Cursor> visitor) {
        // Keys are often written in ascending order; then this direction finds the best changes first.
        for (var keys = newestFirst ? slice.descending() : slice.ascending(); keys.next(); ) {
            var history = keys.history();
            int first = history.find(after) + 1;
            int last = history.find(to);
            if (first > last || filter.excluded.matches(keys.key())) continue;
            for (int i = 0; i <= last - first; i++) {
                int at = newestFirst ? last - i : first + i;
                if (filter.deletesOnly && !history.isTombstone(at)) continue;
                if (!visitor.test(new Change(new Position(history.main(at), history.sub(at)), history, at), keys)) {
                    break;
                }
            }
        }
    }

    /** Returns the first key that was put or deleted after a revision, or null if there is none. */
    @Nullable
    ByteString firstChangedAfter(long revision) {
        for (var keys = slice.ascending(); keys.next(); ) {
            var history = keys.history();
            if (history.main(history.size() - 1) > revision) return ByteString.copyFrom(keys.key());
        }
        return null;
    }

    /**
     * Returns the first key with which the {@link #extent} or the number of visited keys would exceed a limit, or null
     * if there is none. It is never the first key of the range. Reads only the index, and only up to that key.
     */
    @Nullable
    ByteString splitKey(long earlier, long later, int maxKeys, long maxBytes, int maxVisitedKeys) {
        int visited = 0;
        int count = 0;
        long bytes = 0;
        for (var keys = slice.ascending(); keys.next(); visited++) {
            var pair = pair(keys.history(), earlier, later);
            if (pair.earlier != pair.later) {
                count++;
                bytes += pair.bytes();
            }
            if (visited > 0 && (count > maxKeys || bytes > maxBytes || visited >= maxVisitedKeys)) {
                return ByteString.copyFrom(keys.key());
            }
        }
        return null;
    }

    /** Measures the differences between two revisions. Reads only the index. */
    Extent extent(long earlier, long later) {
        long count = 0;
        long bytes = 0;
        long oldKeys = 0;
        long oldKeyBytes = 0;
        long oldBytes = 0;
        for (var keys = slice.ascending(); keys.next(); ) {
            var pair = pair(keys.history(), earlier, later);
            if (pair.earlier == pair.later) continue;
            count++;
            bytes += pair.bytes();
            if (pair.earlier < 0) continue;
            oldKeys++;
            oldKeyBytes += keys.key().length;
            oldBytes += pair.bytes(pair.earlier);
        }
        return new Extent(count, bytes, oldKeys, oldKeyBytes, oldBytes);
    }

    /**
     * Passes each selected key that was written between two revisions and exists at one of them to {@code action}, in
     * ascending order. The writer may put or delete that key in the action.
     */
    void differences(long earlier, long later, Predicate<byte[]> selected, Consumer<Difference> action) {
        var pairs = new ArrayList<Pair>();
        long bytes = 0;
        for (var keys = slice.ascending(); keys.next(); ) {
            var pair = pair(keys.history(), earlier, later);
            if (pair.earlier == pair.later) continue;
            if (!selected.test(keys.key())) continue;
            pairs.add(pair);
            bytes += pair.bytes() + RangeSelection.MIN_KEY_BYTES;
            if (bytes < PAGE_BYTES) continue;
            read(pairs, earlier).forEach(action);
            pairs.clear();
            bytes = 0;
        }
        read(pairs, earlier).forEach(action);
    }

    private static Pair pair(KeyHistory history, long earlier, long later) {
        return new Pair(history, live(history, history.find(earlier)), live(history, history.find(later)));
    }

    private static int live(KeyHistory history, int at) {
        return at < 0 || history.isTombstone(at) ? -1 : at;
    }

    private List<Difference> read(List<Pair> pairs, long oldestRevision) {
        // A put can be the later half of one change and the earlier half of another, so it may be selected twice.
        var selection = new RangeSelection();
        for (var pair : pairs) {
            if (pair.earlier >= 0) selection.add(pair.history, pair.earlier);
            if (pair.later >= 0) selection.add(pair.history, pair.later);
        }
        var next = store.fetch(selection, oldestRevision).iterator();
        var differences = new ArrayList<Difference>(pairs.size());
        for (var pair : pairs) {
            differences.add(new Difference(pair.earlier < 0 ? null : next.next(), pair.later < 0 ? null : next.next()));
        }
        return differences;
    }
}

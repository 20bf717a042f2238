package io.actd.persistence.mvcc;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.BufferedBackend;
import io.actd.protocol.mvcc.KeyValue;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Fetches pairs by revision: from a cache of what was read lately, then from the write buffer, then from the engine. Rows never
 * change, so the cache is always right. Any thread.
 */
final class KeyValueReader {
    /** Place of a row in the history. */
    private record Place(long main, int sub) {
        @Override
        public int hashCode() {
            return Long.hashCode(main * 31 + sub);
        }
    }

    /** A row that is not in the cache, and where in the answer it goes. */
    private record Miss(long main, int sub, int position) implements Comparable<Miss> {
        @Override
        public int compareTo(Miss other) {
            int byMain = Long.compare(main, other.main);
            return byMain != 0 ? byMain : Integer.compare(sub, other.sub);
        }
    }

    /** Takes what a read finds, by the positions in its answer. */
    private interface Found {
        void cached(int position, KeyValue pair);

        void stored(Miss miss, byte[] row);
    }

    private static final int OVERHEAD_BYTES = 200;
    // So few misses are cheaper as single gets than as a scan.
    private static final int SINGLE_GETS = 4;
    // A seek costs about as much as stepping over so many rows.
    private static final int STEPS_BEFORE_SEEK = 8;

    private final BufferedBackend backend;
    private final Cache<Place, KeyValue> cache;
    private final long cacheableBytesPerRead;

    KeyValueReader(BufferedBackend backend, long cacheBytes) {
        this.backend = backend;
        this.cacheableBytesPerRead = cacheBytes / 8;
        // Maintenance on the caller's thread: the store starts none of its own.
        this.cache = Caffeine.newBuilder()
                .maximumWeight(cacheBytes)
                .weigher((Place place, KeyValue kv) -> weight(kv))
                .executor(Runnable::run)
                .build();
    }

    long cachedBytes() {
        return cache.policy().eviction().orElseThrow().weightedSize().orElseThrow();
    }

    private static int weight(KeyValue kv) {
        return kv.getKey().size() + kv.getValue().size() + OVERHEAD_BYTES;
    }

    /** Null if there is no such row: it was compacted away. */
    @Nullable
    KeyValue get(long main, int sub) {
        var place = new Place(main, sub);
        var cached = cache.getIfPresent(place);
        if (cached != null) return cached;
        var row = backend.get(Bucket.KEY, RevisionKeys.put(main, sub));
        if (row == null) return null;
        var kv = KeyValueDecoder.parse(row);
        cache.put(place, kv);
        return kv;
    }

    /**
     * All selected pairs in their order; null if a row is missing.
     *
     * @param once whether they are unlikely to be read again, so that they stay out of the cache
     */
    @Nullable
    List<KeyValue> getAll(RangeSelection selection, boolean once) {
        var pairs = new KeyValue[selection.size()];
        boolean complete = find(selection, new Found() {
            private long cacheable = once ? 0 : cacheableBytesPerRead;

            @Override
            public void cached(int position, KeyValue pair) {
                pairs[position] = pair;
            }

            @Override
            public void stored(Miss miss, byte[] row) {
                var pair = KeyValueDecoder.parse(row);
                pairs[miss.position] = pair;
                cacheable -= weight(pair);
                // A large read must not push out everything else.
                if (cacheable >= 0) cache.put(new Place(miss.main, miss.sub), pair);
            }
        });
        return complete ? Collections.unmodifiableList(Arrays.asList(pairs)) : null;
    }

    /**
     * All selected pairs as they are stored, which is the encoding of a {@link KeyValue}; null if a row is missing. For a read
     * that is so long that it would push all other pairs out of the cache.
     */
    byte @Nullable [][] getRows(RangeSelection selection) {
        var rows = new byte[selection.size()][];
        boolean complete = find(selection, new Found() {
            @Override
            public void cached(int position, KeyValue pair) {
                rows[position] = pair.toByteArray();
            }

            @Override
            public void stored(Miss miss, byte[] row) {
                rows[miss.position] = row;
            }
        });
        return complete ? rows : null;
    }

    private boolean find(RangeSelection selection, Found found) {
        var misses = new ArrayList<Miss>();
        for (int i = 0; i < selection.size(); i++) {
            var cached = cache.getIfPresent(new Place(selection.main(i), selection.sub(i)));
            if (cached != null) found.cached(i, cached);
            else misses.add(new Miss(selection.main(i), selection.sub(i), i));
        }
        return misses.size() <= SINGLE_GETS ? fetchEach(misses, found) : fetchByScan(misses, found);
    }

    private boolean fetchEach(List<Miss> misses, Found found) {
        for (var miss : misses) {
            var row = backend.get(Bucket.KEY, RevisionKeys.put(miss.main, miss.sub));
            if (row == null) return false;
            found.stored(miss, row);
        }
        return true;
    }

    // One pass over the rows in their own order, stepping over small gaps.
    private boolean fetchByScan(List<Miss> misses, Found found) {
        Collections.sort(misses);
        var first = misses.getFirst();
        var last = misses.getLast();
        try (var rows =
                backend.scan(Bucket.KEY, RevisionKeys.put(first.main, first.sub), RevisionKeys.start(last.main + 1))) {
            boolean onRow = rows.next();
            for (var miss : misses) {
                var key = RevisionKeys.put(miss.main, miss.sub);
                int steps = 0;
                while (onRow && Arrays.compareUnsigned(rows.key(), key) < 0) {
                    if (++steps > STEPS_BEFORE_SEEK || miss.main - RevisionKeys.main(rows.key()) > STEPS_BEFORE_SEEK) {
                        rows.seek(key);
                    }
                    onRow = rows.next();
                }
                if (!onRow || !Arrays.equals(rows.key(), key)) return false;
                found.stored(miss, rows.value());
            }
        }
        return true;
    }
}

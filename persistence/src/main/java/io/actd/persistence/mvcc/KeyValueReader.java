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
 * Fetches key-values by revision: from a cache of recent reads, then from the write buffer, then from the backend.
 * Records are immutable, so the cache is never stale. Thread-safe.
 */
final class KeyValueReader {
    /** The revision of a record. */
    private record CacheKey(long main, int sub) {
        @Override
        public int hashCode() {
            return Long.hashCode(main * 31 + sub);
        }
    }

    /** A record that is not cached, with its position in the result. */
    private record Miss(long main, int sub, int position) implements Comparable<Miss> {
        @Override
        public int compareTo(Miss other) {
            int byMain = Long.compare(main, other.main);
            return byMain != 0 ? byMain : Integer.compare(sub, other.sub);
        }
    }

    /** Receives the results of a read, by position. */
    private interface ResultSink {
        void onCacheHit(int position, KeyValue kv);

        void onCacheMiss(Miss miss, byte[] record);
    }

    private static final int OVERHEAD_BYTES = 200;
    // Up to this many cache misses, point lookups are cheaper than a scan.
    private static final int MAX_POINT_LOOKUPS = 4;
    // A seek costs about as much as skipping this many records.
    private static final int STEPS_BEFORE_SEEK = 8;

    private final BufferedBackend backend;
    private final Cache<CacheKey, KeyValue> cache;
    private final long cacheableBytesPerRead;

    KeyValueReader(BufferedBackend backend, long cacheBytes) {
        this.backend = backend;
        this.cacheableBytesPerRead = cacheBytes / 8;
        // Maintenance runs on the caller's thread, because the store starts no threads.
        this.cache = Caffeine.newBuilder()
                .maximumWeight(cacheBytes)
                .weigher((CacheKey cacheKey, KeyValue kv) -> weight(kv))
                .executor(Runnable::run)
                .build();
    }

    long cachedBytes() {
        return cache.policy().eviction().orElseThrow().weightedSize().orElseThrow();
    }

    private static int weight(KeyValue kv) {
        return kv.getKey().size() + kv.getValue().size() + OVERHEAD_BYTES;
    }

    /** Returns null if the record does not exist, because it was compacted. */
    @Nullable
    KeyValue get(long main, int sub) {
        var cacheKey = new CacheKey(main, sub);
        var cached = cache.getIfPresent(cacheKey);
        if (cached != null) return cached;
        var record = backend.get(Bucket.KEY, RevisionKeys.put(main, sub));
        if (record == null) return null;
        var kv = KeyValueDecoder.parse(record);
        cache.put(cacheKey, kv);
        return kv;
    }

    /**
     * Returns the selected key-values in order, or null if a record is missing.
     *
     * @param bypassCache true if they are unlikely to be read again, so that they are not added to the cache
     */
    @Nullable
    List<KeyValue> getAll(RangeSelection selection, boolean bypassCache) {
        var keyValues = new KeyValue[selection.size()];
        boolean complete = find(selection, new ResultSink() {
            private long cacheable = bypassCache ? 0 : cacheableBytesPerRead;

            @Override
            public void onCacheHit(int position, KeyValue kv) {
                keyValues[position] = kv;
            }

            @Override
            public void onCacheMiss(Miss miss, byte[] record) {
                var kv = KeyValueDecoder.parse(record);
                keyValues[miss.position] = kv;
                cacheable -= weight(kv);
                // A large read must not evict everything else.
                if (cacheable >= 0) cache.put(new CacheKey(miss.main, miss.sub), kv);
            }
        });
        return complete ? Collections.unmodifiableList(Arrays.asList(keyValues)) : null;
    }

    /**
     * Returns the selected key-values as encoded {@link KeyValue}s, or null if a record is missing. Adds nothing to the
     * cache, which a long read would flush.
     */
    byte @Nullable [][] getEncoded(RangeSelection selection) {
        var records = new byte[selection.size()][];
        boolean complete = find(selection, new ResultSink() {
            @Override
            public void onCacheHit(int position, KeyValue kv) {
                records[position] = kv.toByteArray();
            }

            @Override
            public void onCacheMiss(Miss miss, byte[] record) {
                records[miss.position] = record;
            }
        });
        return complete ? records : null;
    }

    private boolean find(RangeSelection selection, ResultSink sink) {
        var misses = new ArrayList<Miss>();
        for (int i = 0; i < selection.size(); i++) {
            var cached = cache.getIfPresent(new CacheKey(selection.main(i), selection.sub(i)));
            if (cached != null) sink.onCacheHit(i, cached);
            else misses.add(new Miss(selection.main(i), selection.sub(i), i));
        }
        return misses.size() <= MAX_POINT_LOOKUPS ? fetchEach(misses, sink) : fetchByScan(misses, sink);
    }

    private boolean fetchEach(List<Miss> misses, ResultSink sink) {
        for (var miss : misses) {
            var record = backend.get(Bucket.KEY, RevisionKeys.put(miss.main, miss.sub));
            if (record == null) return false;
            sink.onCacheMiss(miss, record);
        }
        return true;
    }

    // Makes one pass over the records in storage order, and steps over small gaps instead of seeking.
    private boolean fetchByScan(List<Miss> misses, ResultSink sink) {
        Collections.sort(misses);
        var first = misses.getFirst();
        var last = misses.getLast();
        try (var records =
                backend.scan(Bucket.KEY, RevisionKeys.put(first.main, first.sub), RevisionKeys.start(last.main + 1))) {
            boolean onRecord = records.next();
            for (var miss : misses) {
                var key = RevisionKeys.put(miss.main, miss.sub);
                int steps = 0;
                while (onRecord && Arrays.compareUnsigned(records.key(), key) < 0) {
                    if (++steps > STEPS_BEFORE_SEEK
                            || miss.main - RevisionKeys.main(records.key()) > STEPS_BEFORE_SEEK) {
                        records.seek(key);
                    }
                    onRecord = records.next();
                }
                if (!onRecord || !Arrays.equals(records.key(), key)) return false;
                sink.onCacheMiss(miss, records.value());
            }
        }
        return true;
    }
}

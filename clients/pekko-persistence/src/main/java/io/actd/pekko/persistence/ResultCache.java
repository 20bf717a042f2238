package io.actd.pekko.persistence;

import com.github.benmanes.caffeine.cache.Caffeine;
import io.actd.client.Bytes;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The values that a worker's last transactions have read or written, which saves a request for each read. A value can
 * be stale, but the transaction that uses it then fails its condition. The size is bounded in bytes.
 */
final class ResultCache {
    private static final long MAX_BYTES = 4 << 20;
    private static final int ENTRY_BYTES = 200;

    /** @param modRevision 0 if the key does not exist */
    record Value(@Nullable Bytes bytes, long modRevision) {}

    /** Marks a key that others write too. Its cached value would mostly cause a conflict. */
    private static final Value CONTENDED = new Value(null, -1);

    private final Map<String, Value> values = Caffeine.newBuilder()
            .executor(Runnable::run)
            .maximumWeight(MAX_BYTES)
            .weigher(ResultCache::sizeBytes)
            .build()
            .asMap();

    Optional<Value> get(String key) {
        return Optional.ofNullable(values.get(key)).filter(value -> !value.equals(CONTENDED));
    }

    void put(String key, Value value) {
        values.merge(key, value, (old, next) -> old.equals(CONTENDED) ? old : next);
    }

    void markContended(String key) {
        put(key, CONTENDED);
    }

    void remove(String key) {
        values.remove(key);
    }

    private static int sizeBytes(String key, Value value) {
        var content = value.bytes();
        return ENTRY_BYTES + 2 * key.length() + (content == null ? 0 : content.length());
    }
}

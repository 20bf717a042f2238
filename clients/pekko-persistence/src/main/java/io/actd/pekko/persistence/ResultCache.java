package io.actd.pekko.persistence;

import io.actd.client.Bytes;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The values that a worker's last transactions have read or written, which saves a request for each read. A value can be stale, but
 * the transaction that uses it then fails its condition. The least recently used keys are evicted. Not thread-safe.
 */
final class ResultCache {
    private static final long MAX_BYTES = 4 << 20;
    private static final long ENTRY_BYTES = 200;

    /** @param modRevision 0 if the key does not exist */
    record Value(@Nullable Bytes bytes, long modRevision) {}

    /** Marks a key that others write too. Its cached value would mostly cause a conflict. */
    private static final Value CONTENDED = new Value(null, -1);

    private final Map<String, Value> values = new LinkedHashMap<>();
    private long bytes;

    Optional<Value> get(String key) {
        return Optional.ofNullable(values.get(key)).filter(value -> !value.equals(CONTENDED));
    }

    void put(String key, Value value) {
        var kept = CONTENDED.equals(values.get(key)) ? CONTENDED : value;
        remove(key);
        values.put(key, kept);
        bytes += size(key, kept);
        while (bytes > MAX_BYTES) remove(values.keySet().iterator().next());
    }

    void markContended(String key) {
        put(key, CONTENDED);
    }

    void remove(String key) {
        var removed = values.remove(key);
        if (removed != null) bytes -= size(key, removed);
    }

    private static long size(String key, Value value) {
        var content = value.bytes();
        return ENTRY_BYTES + 2L * key.length() + (content == null ? 0 : content.length());
    }
}

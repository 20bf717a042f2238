package io.actd.pekko.persistence;

import io.actd.client.Bytes;
import io.actd.client.Condition;
import io.actd.client.KeyValue;
import io.actd.client.Keys;
import io.actd.client.Op;
import io.actd.client.Result;
import io.actd.client.Store;
import io.actd.client.StoreException;
import io.actd.client.Transaction;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The reads and writes of an {@link ActdProjection.Handler}. The writes are committed with the offset, and only if no
 * key has changed since it was read here. Otherwise, the handler is called again with a new transaction.
 *
 * <p>Keys are used as they are, without {@code actd.prefix}. With the store's default limits, one envelope can read 127
 * keys, and write 127 keys of 1.5 MiB in total. A projection by slices can read 116 keys. An instance is not
 * thread-safe, and is valid only during the handler's call.
 */
public final class ProjectionTransaction {
    /** No further envelope joins a transaction of this size, which leaves room below the store's default limits. */
    private static final int FULL_KEYS = 100;

    private static final int FULL_BYTES = 1 << 20;

    private final Store store;
    private final ResultCache cache;

    /** The value of each key that was read or written; empty if the key does not exist. */
    private final Map<String, Optional<Bytes>> values = new HashMap<>();

    private final Map<String, ResultCache.Value> reads = new LinkedHashMap<>();

    /** The last write of each key, because the store rejects a transaction that writes a key twice. */
    private final Map<String, Op> writes = new LinkedHashMap<>();

    /** The writes for the current envelope. They are not committed if the handler throws. */
    private final Map<String, Op> staged = new LinkedHashMap<>();

    private long bytes;
    private @Nullable StoreException readFailure;

    ProjectionTransaction(Store store, ResultCache cache) {
        this.store = store;
        this.cache = cache;
    }

    /**
     * Reads a key, and sees the earlier writes of this transaction. The first read of a key blocks until the store
     * responds, unless the worker remembers the value from an earlier transaction.
     *
     * @throws StoreException if the read fails
     */
    public Optional<Bytes> get(String key) {
        return values.computeIfAbsent(key, this::read);
    }

    private Optional<Bytes> read(String key) {
        var value = cache.get(key).orElseGet(() -> fetch(key));
        reads.put(key, value);
        return Optional.ofNullable(value.bytes());
    }

    private ResultCache.Value fetch(String key) {
        try {
            return store.get(key)
                    .map(stored -> new ResultCache.Value(stored.value(), stored.modRevision()))
                    .orElse(new ResultCache.Value(null, 0));
        } catch (StoreException e) {
            readFailure = e;
            throw e;
        }
    }

    /** Writes a value, encoded as UTF-8. */
    public void put(String key, String value) {
        put(key, Bytes.of(value));
    }

    /** Writes a value. */
    public void put(String key, Bytes value) {
        values.put(key, Optional.of(value));
        bytes += value.length();
        staged.put(key, Op.put(Bytes.of(key), value));
    }

    /** Deletes a key, if it exists. */
    public void delete(String key) {
        values.put(key, Optional.empty());
        staged.put(key, Op.delete(key));
    }

    /** Keeps the writes for the current envelope. */
    void accept() {
        writes.putAll(staged);
        staged.clear();
    }

    /** Throws if a read has failed. That is no fault of the envelope, which therefore must not be skipped. */
    void checkReads() {
        if (readFailure != null) throw readFailure;
    }

    boolean isEmpty() {
        return values.isEmpty();
    }

    boolean isFull() {
        return values.size() >= FULL_KEYS || bytes >= FULL_BYTES;
    }

    Transaction<Result.TxnResult> build() {
        var unchanged = reads.entrySet().stream().map(read -> Keys.key(read.getKey())
                .hasModRevision(read.getValue().modRevision()));
        return store.when(unchanged.toArray(Condition[]::new))
                .then(writes.values().toArray(Op[]::new))
                .otherwise(reads.keySet().stream()
                        .map(key -> Op.get(key).keysOnly())
                        .toArray(Op[]::new));
    }

    /** Updates the cache with the result of the transaction of {@link #build}, and returns whether it has succeeded. */
    boolean complete(Result.TxnResult result) {
        int position = 0;
        for (var read : reads.entrySet()) {
            cache.put(read.getKey(), read.getValue());
            if (result.succeeded()) continue;
            long current = result.getResult(position++)
                    .first()
                    .map(KeyValue::modRevision)
                    .orElse(0L);
            if (current != read.getValue().modRevision()) cache.markContended(read.getKey());
        }
        if (!result.succeeded()) return false;
        writes.forEach((key, write) -> {
            if (reads.containsKey(key) && write instanceof Op.Put put) {
                cache.put(key, new ResultCache.Value(put.value(), result.revision()));
            } else {
                cache.remove(key);
            }
        });
        return true;
    }
}

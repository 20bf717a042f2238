package io.actd.pekko.persistence;

import io.actd.client.Bytes;
import io.actd.client.Condition;
import io.actd.client.KeyValue;
import io.actd.client.Keys;
import io.actd.client.Op;
import io.actd.client.Result;
import io.actd.client.Store;
import io.actd.client.Transaction;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The reads and writes of an {@link ActdProjection.Handler}. The writes are committed with the offset, and only if no key
 * has changed since it was read here. Otherwise, the handler is called again with a new transaction.
 *
 * <p>Keys are used as they are, without {@code actd.prefix}. With the store's default limits, one envelope can read 127
 * keys, and write 127 keys of 1.5 MiB in total. An instance is not thread-safe, and is valid only during the handler's call.
 */
public final class ProjectionTransaction {
    private final Store store;

    /** The value of each key that was read or written; empty if the key does not exist. */
    private final Map<String, Optional<Bytes>> values = new HashMap<>();

    private final List<Condition> unchanged = new ArrayList<>();

    /** The last write of each key, because the store rejects a transaction that writes a key twice. */
    private final Map<String, Op> writes = new LinkedHashMap<>();

    ProjectionTransaction(Store store) {
        this.store = store;
    }

    /**
     * Reads a key, and sees the earlier writes of this transaction. The first read of a key blocks until the store responds.
     *
     * @throws io.actd.client.StoreException if the read fails
     */
    public Optional<Bytes> get(String key) {
        return values.computeIfAbsent(key, this::read);
    }

    private Optional<Bytes> read(String key) {
        var stored = store.get(key);
        unchanged.add(Keys.key(key).hasModRevision(ProjectionWriter.modRevision(stored)));
        return stored.map(KeyValue::value);
    }

    /** Writes a value, encoded as UTF-8. */
    public void put(String key, String value) {
        put(key, Bytes.of(value));
    }

    /** Writes a value. */
    public void put(String key, Bytes value) {
        values.put(key, Optional.of(value));
        writes.put(key, Op.put(Bytes.of(key), value));
    }

    /** Deletes a key, if it exists. */
    public void delete(String key) {
        values.put(key, Optional.empty());
        writes.put(key, Op.delete(key));
    }

    Transaction<Result.TxnResult> build() {
        return store.when(unchanged.toArray(Condition[]::new))
                .then(writes.values().toArray(Op[]::new));
    }
}

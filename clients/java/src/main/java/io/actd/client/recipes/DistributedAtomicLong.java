package io.actd.client.recipes;

import static java.util.Objects.requireNonNull;

import io.actd.client.KeyValue;
import io.actd.client.Keys;
import io.actd.client.Op;
import io.actd.client.OutcomeUnknownException;
import io.actd.client.Store;
import java.util.function.LongUnaryOperator;

/**
 * A counter shared by many processes. Each update is applied once or fails; only after an
 * {@link OutcomeUnknownException} is its outcome unknown. The key holds the number in decimal digits; a missing key
 * counts as 0.
 */
public final class DistributedAtomicLong {
    private final Store store;
    private final String path;

    /** Creates a counter that is stored at the key {@code path}. */
    public DistributedAtomicLong(Store store, String path) {
        this.store = requireNonNull(store, "store");
        this.path = requireNonNull(path, "path");
    }

    /** Reads the current value. */
    public long get() {
        return store.get(path).map(KeyValue::asLong).orElse(0L);
    }

    /** Adds {@code delta} and returns the new value. */
    public long addAndGet(long delta) {
        return updateAndGet(value -> Math.addExact(value, delta));
    }

    /** Adds one and returns the new value. */
    public long incrementAndGet() {
        return addAndGet(1);
    }

    /** Applies the function and returns the new value. After a concurrent update, the function is called again. */
    public long updateAndGet(LongUnaryOperator change) {
        var keyValue = store.get(path);
        while (true) {
            long next = change.applyAsLong(keyValue.map(KeyValue::asLong).orElse(0L));
            var done = store.when(Keys.key(path)
                            .hasModRevision(keyValue.map(KeyValue::modRevision).orElse(0L)))
                    .then(Op.put(path, Long.toString(next)))
                    .otherwise(Op.get(path))
                    .commit();
            if (done.succeeded()) return next;
            keyValue = done.getResult(0).first();
        }
    }
}

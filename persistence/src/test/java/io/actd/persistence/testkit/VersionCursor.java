package io.actd.persistence.testkit;

import io.actd.persistence.backend.Backend;
import java.util.Arrays;
import java.util.Iterator;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentNavigableMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** A cursor over a sorted in-memory map. Skips entries for which {@code visible} returns null. */
final class VersionCursor<V> implements Backend.Cursor {
    private final ConcurrentNavigableMap<byte[], V> records;
    private final byte @Nullable [] to;
    private final Function<V, byte @Nullable []> visible;
    private final Runnable onClose;
    private Iterator<Map.Entry<byte[], V>> remaining;
    private byte @Nullable [] key;
    private byte @Nullable [] value;
    private boolean closed;

    /**
     * Creates a cursor over {@code from <= key < to}; a null {@code to} means no upper bound. {@code onClose} runs
     * once.
     */
    VersionCursor(
            ConcurrentNavigableMap<byte[], V> records,
            byte[] from,
            byte @Nullable [] to,
            Function<V, byte @Nullable []> visible,
            Runnable onClose) {
        this.records = records;
        this.to = to;
        this.visible = visible;
        this.onClose = onClose;
        this.remaining = records.tailMap(from, true).entrySet().iterator();
    }

    @Override
    public boolean next() {
        while (remaining.hasNext()) {
            var record = remaining.next();
            if (to != null && Arrays.compareUnsigned(record.getKey(), to) >= 0) break;
            var current = visible.apply(record.getValue());
            if (current == null) continue;
            key = record.getKey();
            value = current;
            return true;
        }
        key = null;
        value = null;
        return false;
    }

    @Override
    public void seek(byte[] target) {
        if (key == null || Arrays.compareUnsigned(target, key) > 0) {
            remaining = records.tailMap(target, true).entrySet().iterator();
        }
    }

    @Override
    public byte[] key() {
        return Objects.requireNonNull(key, "no current record");
    }

    @Override
    public byte[] value() {
        return Objects.requireNonNull(value, "no current record");
    }

    @Override
    public void close() {
        if (closed) return;
        closed = true;
        onClose.run();
    }
}

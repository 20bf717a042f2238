package io.actd.persistence.backend;

import java.util.Arrays;
import java.util.Iterator;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** A cursor over the records of a sorted map. */
final class MapCursor implements Backend.Cursor {
    private final NavigableMap<byte[], byte[]> records;
    private final byte @Nullable [] to;
    private Iterator<Map.Entry<byte[], byte[]>> remaining;
    private Map.@Nullable Entry<byte[], byte[]> current;

    /** Creates a cursor over {@code from <= key < to}; a null {@code to} means no upper bound. */
    MapCursor(NavigableMap<byte[], byte[]> records, byte[] from, byte @Nullable [] to) {
        this.records = records;
        this.to = to;
        this.remaining = records.tailMap(from, true).entrySet().iterator();
    }

    @Override
    public boolean next() {
        current = remaining.hasNext() ? remaining.next() : null;
        if (current != null && to != null && Arrays.compareUnsigned(current.getKey(), to) >= 0) current = null;
        return current != null;
    }

    @Override
    public void seek(byte[] target) {
        if (current == null || Arrays.compareUnsigned(target, current.getKey()) > 0)
            remaining = records.tailMap(target, true).entrySet().iterator();
    }

    @Override
    public byte[] key() {
        return Objects.requireNonNull(current, "no current record").getKey();
    }

    @Override
    public byte[] value() {
        return Objects.requireNonNull(current, "no current record").getValue();
    }

    @Override
    public void close() {}
}

package io.actd.persistence.backend.buffer;

import io.actd.persistence.backend.AbstractCursor;
import java.util.Arrays;
import java.util.Iterator;
import java.util.Map;
import java.util.NavigableMap;
import org.jspecify.annotations.Nullable;

/** A cursor over the records of a sorted map. */
final class MapCursor extends AbstractCursor {
    private final NavigableMap<byte[], byte[]> records;
    private final byte @Nullable [] to;
    /** The highest key that the cursor has reached, or was asked to seek. */
    private byte[] position;

    private Iterator<Map.Entry<byte[], byte[]>> remaining;

    /** Creates a cursor over {@code from <= key < to}; a null {@code to} means no upper bound. */
    MapCursor(NavigableMap<byte[], byte[]> records, byte[] from, byte @Nullable [] to) {
        this.records = records;
        this.to = to;
        this.position = from;
        this.remaining = records.tailMap(from, true).entrySet().iterator();
    }

    @Override
    public boolean next() {
        var current = remaining.hasNext() ? remaining.next() : null;
        if (current != null && to != null && Arrays.compareUnsigned(current.getKey(), to) >= 0) current = null;
        key = current == null ? null : current.getKey();
        value = current == null ? null : current.getValue();
        if (key != null) position = key;
        return current != null;
    }

    @Override
    public void seek(byte[] target) {
        if (Arrays.compareUnsigned(target, position) <= 0) return;
        position = target;
        remaining = records.tailMap(target, true).entrySet().iterator();
    }
}

package io.actd.persistence.backend.buffer;

import io.actd.persistence.backend.AbstractCursor;
import io.actd.persistence.backend.Backend;
import java.util.Arrays;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Buffered records whose keys only increase, as those of new revisions do. An append costs one comparison and needs no
 * tree.
 *
 * <p>One writer, any number of readers. A record is stored in the array before {@code size} is incremented, and slots
 * below {@code size} never change. A grown array starts with the same records, so a reader may use either array.
 */
final class AppendOnlyRecords {
    private static final int INITIAL_CAPACITY = 16;

    // Key at 2i, value at 2i + 1.
    private volatile byte[][] records = new byte[2 * INITIAL_CAPACITY][];
    private volatile int size;

    /** Appends a record, or returns false if its key is not greater than all others. Writer only. */
    boolean append(byte[] key, byte[] value) {
        int n = size;
        var current = records;
        if (n > 0 && Arrays.compareUnsigned(key, current[2 * n - 2]) <= 0) return false;
        if (2 * n == current.length) {
            current = Arrays.copyOf(current, 4 * n);
            records = current;
        }
        current[2 * n] = key;
        current[2 * n + 1] = value;
        size = n + 1;
        return true;
    }

    int size() {
        return size;
    }

    byte @Nullable [] get(byte[] key) {
        int n = size;
        var current = records;
        int at = lowerBound(current, n, key);
        return at < n && Arrays.equals(current[2 * at], key) ? current[2 * at + 1] : null;
    }

    void forEach(BiConsumer<byte[], byte[]> action) {
        int n = size;
        var current = records;
        for (int i = 0; i < n; i++) action.accept(current[2 * i], current[2 * i + 1]);
    }

    Backend.Cursor cursor(byte[] from, byte @Nullable [] to) {
        int n = size;
        var current = records;
        int end = to == null ? n : lowerBound(current, n, to);
        return new ArrayCursor(current, lowerBound(current, n, from), end);
    }

    private static int lowerBound(byte[][] records, int size, byte[] key) {
        int low = 0;
        int high = size;
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (Arrays.compareUnsigned(records[2 * middle], key) < 0) low = middle + 1;
            else high = middle;
        }
        return low;
    }

    private static final class ArrayCursor extends AbstractCursor {
        private final byte[][] records;
        private final int end;
        private int next;

        ArrayCursor(byte[][] records, int from, int end) {
            this.records = records;
            this.next = from;
            this.end = end;
        }

        @Override
        public boolean next() {
            if (next >= end) return false;
            key = records[2 * next];
            value = records[2 * next + 1];
            next++;
            return true;
        }

        @Override
        public void seek(byte[] target) {
            next = Math.max(next, lowerBound(records, end, target));
        }
    }
}

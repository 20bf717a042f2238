package io.actd.persistence.backend.buffer;

import io.actd.persistence.backend.Backend;
import org.jspecify.annotations.Nullable;

/**
 * New records of bucket {@code key} that are computed whenever they are read, so that the write buffer need not hold
 * them.
 */
public interface LazyRecords {
    /** Returns the smallest key. */
    byte[] firstKey();

    /** Returns the total length of the keys and values. */
    long bytes();

    /** Returns the heap that this object retains, in bytes. */
    long heapBytes();

    /** Like {@link Backend#scan}. Thread-safe. */
    Backend.Cursor scan(byte[] from, byte @Nullable [] to);
}

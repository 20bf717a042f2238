package io.actd.persistence.mvcc.read;

import io.actd.protocol.ExtensionApi;

/**
 * The cost of reading the first key-values of a range.
 *
 * @param keyValues the number of key-values found
 * @param bytes their size, where each visited key counts at least {@link #MIN_KEY_BYTES}
 * @param maxRecordBytes the size of the largest
 */
@ExtensionApi
public record ReadCost(long keyValues, long bytes, long maxRecordBytes) {
    /** The minimum cost of a key, which accounts for the time to visit it and the memory of its decoded form. */
    public static final int MIN_KEY_BYTES = 512;
}

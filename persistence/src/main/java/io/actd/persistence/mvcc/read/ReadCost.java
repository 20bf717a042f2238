package io.actd.persistence.mvcc.read;

/**
 * The cost of reading the first key-values of a range.
 *
 * @param keyValues the number of key-values found
 * @param bytes their size, where each visited key counts at least {@link RangeSelection#MIN_KEY_BYTES}
 * @param maxRecordBytes the size of the largest
 */
public record ReadCost(long keyValues, long bytes, long maxRecordBytes) {}

package io.actd.persistence.mvcc;

import org.jspecify.annotations.Nullable;

/**
 * The size of the revisions that a compaction at the current revision would remove: replaced key-values, and tombstones.
 * Replicated decisions depend on these figures, so changing them needs a new {@link io.actd.protocol.Feature}.
 *
 * @param bytes an estimate of their space in the store
 * @param heapBytes an estimate of their heap in the key index
 */
public record HistorySize(long bytes, long heapBytes) {
    /** No history. */
    public static final HistorySize ZERO = new HistorySize(0, 0);

    private static final long RECORD_OVERHEAD_BYTES = 64;
    private static final long REVISION_HEAP_BYTES = 32;

    /** Returns what the newest key-value adds once it is replaced or deleted. */
    static HistorySize ofLive(@Nullable KeyHistory history) {
        return history != null && history.isLive() ? ofPut(history.recordBytes(history.size() - 1)) : ZERO;
    }

    private static HistorySize ofPut(int recordBytes) {
        return new HistorySize(RECORD_OVERHEAD_BYTES + recordBytes, REVISION_HEAP_BYTES);
    }

    /** A deleted key stays in the index. */
    static HistorySize ofTombstone(int keyBytes) {
        return new HistorySize(RECORD_OVERHEAD_BYTES + keyBytes, 2 * REVISION_HEAP_BYTES + keyBytes);
    }

    static HistorySize of(KeyHistory history, int keyBytes, long compactedRevision) {
        var size = ZERO;
        int end = history.isLive() ? history.size() - 1 : history.size();
        for (int at = history.firstKept(compactedRevision); at < end; at++)
            size = size.plus(history.isTombstone(at) ? ofTombstone(keyBytes) : ofPut(history.recordBytes(at)));
        return size;
    }

    /** Returns the sum. */
    public HistorySize plus(HistorySize other) {
        return new HistorySize(bytes + other.bytes, heapBytes + other.heapBytes);
    }

    /** Returns the difference. */
    public HistorySize minus(HistorySize other) {
        return new HistorySize(bytes - other.bytes, heapBytes - other.heapBytes);
    }
}

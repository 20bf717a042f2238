package io.actd.extensions.quota;

import com.google.protobuf.ByteString;
import io.actd.persistence.mvcc.MvccStore;
import io.actd.persistence.mvcc.index.KeyHistory;
import io.actd.persistence.mvcc.index.KeyRange;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The size of the revisions that a compaction at the current revision would remove: replaced key-values, and
 * tombstones. Replicated decisions depend on these figures, so changing them needs a new
 * {@link io.actd.protocol.Feature}.
 *
 * @param bytes an estimate of their space in the store
 * @param heapBytes an estimate of their heap in the key index
 */
record HistorySize(long bytes, long heapBytes) {
    static final HistorySize ZERO = new HistorySize(0, 0);

    private static final long RECORD_OVERHEAD_BYTES = 64;
    private static final long REVISION_HEAP_BYTES = 32;

    /** Returns what the newest key-value adds once it is replaced or deleted. */
    static HistorySize ofLive(@Nullable KeyHistory history) {
        return history != null && history.isLive() ? ofPut(history.recordBytes(history.size() - 1)) : ZERO;
    }

    private static HistorySize ofPut(int recordBytes) {
        return new HistorySize(RECORD_OVERHEAD_BYTES + recordBytes, REVISION_HEAP_BYTES);
    }

    /** Returns what a deletion adds to the history. A deleted key stays in the index. */
    static HistorySize ofTombstone(int keyBytes) {
        return new HistorySize(RECORD_OVERHEAD_BYTES + keyBytes, 2 * REVISION_HEAP_BYTES + keyBytes);
    }

    /**
     * Passes the size of each key's history to {@code action}, and may omit keys that have none. The sizes do not
     * depend on how much a compaction has removed so far. Writer thread only.
     */
    static void forEach(MvccStore store, KeyRange range, BiConsumer<ByteString, HistorySize> action) {
        long compacted = store.compactedRevision();
        if (compacted == store.revision()) return;
        for (var keys = store.index().keys(range).ascendingWithHistoryAfter(compacted); keys.next(); ) {
            var history = keys.history();
            if (history.size() == 1 || history.main(history.size() - 1) <= compacted) continue;
            var key = ByteString.copyFrom(keys.key());
            action.accept(key, of(history, key.size(), compacted));
        }
    }

    private static HistorySize of(KeyHistory history, int keyBytes, long compactedRevision) {
        var size = ZERO;
        int end = history.isLive() ? history.size() - 1 : history.size();
        for (int at = history.firstKept(compactedRevision); at < end; at++) {
            size = size.plus(history.isTombstone(at) ? ofTombstone(keyBytes) : ofPut(history.recordBytes(at)));
        }
        return size;
    }

    HistorySize plus(HistorySize other) {
        return new HistorySize(bytes + other.bytes, heapBytes + other.heapBytes);
    }

    HistorySize minus(HistorySize other) {
        return new HistorySize(bytes - other.bytes, heapBytes - other.heapBytes);
    }
}

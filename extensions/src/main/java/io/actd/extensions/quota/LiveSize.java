package io.actd.extensions.quota;

import com.google.protobuf.ByteString;
import io.actd.persistence.mvcc.MvccStore;
import io.actd.persistence.mvcc.index.KeyHistory;
import io.actd.persistence.mvcc.index.KeyRange;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The size of current key-values as quotas and usage reports count it, or a change of that size.
 *
 * @param bytes the lengths of the keys plus the lengths of their values
 */
record LiveSize(long keys, long bytes) {
    static final LiveSize ZERO = new LiveSize(0, 0);

    /** Returns the size of one key, given its length plus that of its value. */
    static LiveSize ofKey(long bytes) {
        return new LiveSize(1, bytes);
    }

    static LiveSize of(@Nullable KeyHistory history) {
        return history != null && history.isLive() ? ofKey(history.liveBytes) : ZERO;
    }

    /** Passes the size of each live key of a range to {@code action}, in ascending order. */
    static void forEach(MvccStore store, KeyRange range, BiConsumer<ByteString, LiveSize> action) {
        for (var keys = store.index().keys(range).ascending(); keys.next(); ) {
            var history = keys.history();
            if (history.isLive()) action.accept(ByteString.copyFrom(keys.key()), of(history));
        }
    }

    LiveSize plus(LiveSize other) {
        return new LiveSize(keys + other.keys, bytes + other.bytes);
    }

    LiveSize minus(LiveSize other) {
        return new LiveSize(keys - other.keys, bytes - other.bytes);
    }
}

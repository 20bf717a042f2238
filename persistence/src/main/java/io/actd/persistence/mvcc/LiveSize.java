package io.actd.persistence.mvcc;

import org.jspecify.annotations.Nullable;

/**
 * The size of current key-values as quotas and usage reports count it, or a change of that size.
 *
 * @param bytes the lengths of the keys plus the lengths of their values
 */
public record LiveSize(long keys, long bytes) {
    /** No keys. */
    public static final LiveSize ZERO = new LiveSize(0, 0);

    /** Returns the size of one key, given its length plus that of its value. */
    public static LiveSize ofKey(long bytes) {
        return new LiveSize(1, bytes);
    }

    static LiveSize of(@Nullable KeyHistory history) {
        return history != null && history.isLive() ? ofKey(history.liveBytes()) : ZERO;
    }

    /** Returns the sum. */
    public LiveSize plus(LiveSize other) {
        return new LiveSize(keys + other.keys, bytes + other.bytes);
    }

    /** Returns the difference. */
    public LiveSize minus(LiveSize other) {
        return new LiveSize(keys - other.keys, bytes - other.bytes);
    }
}

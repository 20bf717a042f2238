package io.actd.extensions.quota;

import com.google.common.math.LongMath;
import com.google.protobuf.ByteString;
import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.protocol.api.QuotaDefaults;
import io.actd.protocol.extension.Quota;
import io.actd.protocol.extension.QuotaUsage;
import org.jspecify.annotations.Nullable;

/** The quota of a prefix with its usage. Modified by the writer thread, readable from any thread. */
final class PrefixCounter {
    // However much space there is, the default limit of the history is at most the greater of these.
    private static final long HISTORY_PER_LIVE_BYTE = 16;
    private static final long SMALL_HISTORY_BYTES = 64 << 20;

    final ByteString prefix;
    volatile Quota quota;
    volatile LiveSize used = LiveSize.ZERO;
    /** Without the keys of nested quotas, whose tenants could otherwise use up each other's limit. */
    volatile HistorySize history = HistorySize.ZERO;
    /** The nearest quota that contains this one. */
    volatile @Nullable PrefixCounter parent;

    PrefixCounter(Quota quota) {
        this.prefix = quota.getPrefix();
        this.quota = quota;
    }

    /** Returns the size of the history at which puts fail; 0 if they never do. */
    long historyLimitBytes(QuotaDefaults defaults) {
        var limits = quota;
        if (limits.getMaxHistoryBytes() > 0) return limits.getMaxHistoryBytes();
        long limit = defaults.getHistoryBytes();
        if (limits.getMaxBytes() > 0) {
            limit = Math.min(
                    limit,
                    Math.max(
                            SMALL_HISTORY_BYTES,
                            LongMath.saturatedMultiply(limits.getMaxBytes(), HISTORY_PER_LIVE_BYTE)));
        }
        var size = history;
        if (size.heapBytes() == 0) return limit;
        // The size at which a history with revisions like these has used up its heap.
        return Math.min(
                limit, (long) Math.ceil((double) size.bytes() / size.heapBytes() * defaults.getHistoryHeapBytes()));
    }

    void addHistory(HistorySize added) {
        var before = history;
        history = before.plus(added);
    }

    /** Returns whether a range that starts within the prefix also ends within it. */
    boolean containsEndOf(KeyRange range) {
        var own = KeyRange.ofPrefix(prefix);
        return own.isOpen() || (!range.isOpen() && QuotaTable.KEY_ORDER.compare(range.end(), own.end()) <= 0);
    }

    QuotaUsage toUsage(QuotaDefaults defaults) {
        var live = used;
        return QuotaUsage.newBuilder()
                .setQuota(quota)
                .setKeys(live.keys())
                .setLiveBytes(live.bytes())
                .setHistoryBytes(history.bytes())
                .setHistoryLimitBytes(historyLimitBytes(defaults))
                .build();
    }
}

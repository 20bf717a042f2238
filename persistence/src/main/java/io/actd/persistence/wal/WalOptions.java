package io.actd.persistence.wal;

import java.util.concurrent.Executor;

/**
 * The settings of a WAL.
 *
 * @param segmentBytes the size at which a segment is rolled over (spec FM-8); the first segment is smaller
 * @param maxWals the number of segments to keep on disk; older ones are deleted once they are no longer needed; 0 keeps
 *     all
 * @param metrics notified of writes and syncs
 * @param background preallocates the next segment and deletes old ones; {@code Runnable::run} does both inline
 */
public record WalOptions(long segmentBytes, int maxWals, WalMetrics metrics, Executor background) {
    /** etcd's segment size and retention, without metrics or a background executor. */
    public static final WalOptions DEFAULTS = new WalOptions(64_000_000, 5, WalMetrics.NONE, Runnable::run);

    private static final long FIRST_SEGMENT_BYTES = 8_000_000;
    private static final long SMALL_VOLUME_BYTES = 1L << 30;

    /** Throws {@link IllegalArgumentException} if {@code segmentBytes} is below 1024 or {@code maxWals} is negative. */
    public WalOptions {
        if (segmentBytes < 1024 || maxWals < 0) {
            throw new IllegalArgumentException("segmentBytes " + segmentBytes + ", maxWals " + maxWals);
        }
    }

    /** Returns the options for a volume of this size. On a small one, all segments are as small as the first. */
    public WalOptions forVolume(long volumeBytes) {
        return volumeBytes < SMALL_VOLUME_BYTES
                ? new WalOptions(firstSegmentBytes(), maxWals, metrics, background)
                : this;
    }

    /** The first segment is small, so that a member starts faster and a small store uses less disk space. */
    long firstSegmentBytes() {
        return Math.min(FIRST_SEGMENT_BYTES, segmentBytes);
    }
}

package io.actd.persistence.wal;

import java.util.concurrent.Executor;

/**
 * Settings of a log.
 *
 * @param segmentBytes size from which a segment is cut (spec FM-8); the first one is shorter
 * @param maxWals segments kept on disk, needed or not; older ones are deleted once no longer needed; 0 keeps all
 * @param metrics told about writes and syncs
 * @param background where the next segment is made ready and old ones are deleted; {@code Runnable::run} does it inline
 */
public record WalOptions(long segmentBytes, int maxWals, WalMetrics metrics, Executor background) {
    public static final WalOptions DEFAULTS = new WalOptions(64_000_000, 5, WalMetrics.NONE, Runnable::run);

    private static final long FIRST_SEGMENT_BYTES = 8_000_000;

    public WalOptions {
        if (segmentBytes < 1024 || maxWals < 0) {
            throw new IllegalArgumentException("segmentBytes " + segmentBytes + ", maxWals " + maxWals);
        }
    }

    /** Size of the first segment: a member starts sooner with a short one, and a small store takes less of the disk. */
    long firstSegmentBytes() {
        return Math.min(FIRST_SEGMENT_BYTES, segmentBytes);
    }

    public WalOptions withSegmentBytes(long bytes) {
        return new WalOptions(bytes, maxWals, metrics, background);
    }

    public WalOptions withMaxWals(int count) {
        return new WalOptions(segmentBytes, count, metrics, background);
    }

    public WalOptions withMetrics(WalMetrics listener) {
        return new WalOptions(segmentBytes, maxWals, listener, background);
    }

    public WalOptions withBackground(Executor executor) {
        return new WalOptions(segmentBytes, maxWals, metrics, executor);
    }
}

package io.actd.actors.snapshot;

import io.actd.persistence.snapshot.SnapshotEncoder;
import java.time.Duration;

/**
 * Sizes, speeds and times for sending a copy of the store.
 *
 * @param chunkBytes size of a chunk
 * @param windowChunks chunks under way without an acknowledgement
 * @param bytesPerSecond highest speed at which the leader reads a small store, so that clients notice little
 * @param likelyDuration a larger store is read fast enough to be sent in about this time, since the log that follows it
 *     must stay in memory meanwhile; a peer that needs another store that soon after the first gets it at full speed
 * @param gentleStart time in which the speed for a large store grows from a sixteenth to its full value, slowly at
 *     first: a peer that needs a whole store has often just started, and its JVM still compiles code while it receives
 * @param resendAfter silence after which unacknowledged chunks are sent again
 * @param patience silence after which either side gives up a transfer
 */
public record SnapshotSettings(
        int chunkBytes,
        int windowChunks,
        long bytesPerSecond,
        Duration likelyDuration,
        Duration gentleStart,
        Duration resendAfter,
        Duration patience) {
    /**
     * Longest gentle start, as a part of the time that the transfer takes at full speed. A small store must not wait
     * long for it.
     */
    private static final double LARGEST_START = 1.0 / 6;

    public static final SnapshotSettings DEFAULTS = new SnapshotSettings(
            SnapshotEncoder.SLICE_BYTES,
            4,
            24L << 20,
            Duration.ofSeconds(45),
            Duration.ofSeconds(6),
            Duration.ofSeconds(1),
            Duration.ofSeconds(30));

    public SnapshotSettings {
        if (chunkBytes < 64 || windowChunks < 1 || bytesPerSecond < 1 || !gentleStart.isPositive())
            throw new IllegalArgumentException(chunkBytes + " " + windowChunks + " " + bytesPerSecond);
    }

    /** @param sinceBegin nanoseconds since the transfer began */
    long nanosPerChunk(long storeBytes, long sinceBegin) {
        double bytesPerNano = Math.max(bytesPerSecond / 1e9, (double) storeBytes / likelyDuration.toNanos());
        double start = Math.min((double) gentleStart.toNanos(), storeBytes / bytesPerNano * LARGEST_START);
        double left = sinceBegin < start ? 1 - sinceBegin / start : 0;
        return Math.round(chunkBytes / bytesPerNano * (1 + 15 * left * left));
    }
}

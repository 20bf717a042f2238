package io.actd.actors.snapshot;

import io.actd.persistence.snapshot.SnapshotEncoder;
import java.time.Duration;

/**
 * Sizes, speeds and times for sending a copy of the store.
 *
 * @param chunkBytes size of a chunk
 * @param windowChunks chunks under way without an acknowledgement
 * @param bytesPerSecond highest speed at which the leader reads a small store, so that clients notice little
 * @param targetDuration a larger store is read fast enough to be sent in about this time, since the log that follows it
 *     must stay in memory meanwhile; a peer that needs another store that soon after the first gets it at full speed
 * @param rampUp time in which the speed for a large store grows from a sixteenth to its full value, slowly at
 *     first: a peer that needs a whole store has often just started, and its JVM still compiles code while it receives
 * @param resendAfter silence after which unacknowledged chunks are sent again
 * @param idleTimeout silence after which either side gives up a transfer
 */
public record SnapshotSettings(
        int chunkBytes,
        int windowChunks,
        long bytesPerSecond,
        Duration targetDuration,
        Duration rampUp,
        Duration resendAfter,
        Duration idleTimeout) {
    /**
     * Longest gentle start, as a part of the time that the transfer takes at full speed. A small store must not wait
     * long for it.
     */
    private static final double MAX_RAMP_UP_FRACTION = 1.0 / 6;

    public static final SnapshotSettings DEFAULTS = new SnapshotSettings(
            SnapshotEncoder.CHUNK_BYTES,
            4,
            24L << 20,
            Duration.ofSeconds(45),
            Duration.ofSeconds(6),
            Duration.ofSeconds(1),
            Duration.ofSeconds(30));

    public SnapshotSettings {
        if (chunkBytes < 64 || windowChunks < 1 || bytesPerSecond < 1 || !rampUp.isPositive())
            throw new IllegalArgumentException(chunkBytes + " " + windowChunks + " " + bytesPerSecond);
    }

    /** @param elapsedNanos nanoseconds since the transfer began */
    long nanosPerChunk(long storeBytes, long elapsedNanos) {
        double bytesPerNano = Math.max(bytesPerSecond / 1e9, (double) storeBytes / targetDuration.toNanos());
        double rampUpNanos = Math.min((double) rampUp.toNanos(), storeBytes / bytesPerNano * MAX_RAMP_UP_FRACTION);
        double remainingFraction = elapsedNanos < rampUpNanos ? 1 - elapsedNanos / rampUpNanos : 0;
        return Math.round(chunkBytes / bytesPerNano * (1 + 15 * remainingFraction * remainingFraction));
    }
}

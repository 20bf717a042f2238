package io.actd.actors.snapshot;

import io.actd.statemachine.snapshot.SnapshotEncoder;
import java.time.Duration;

/**
 * Sizes, rates and timeouts of snapshot transfers.
 *
 * @param chunkBytes size of a chunk, at least 64
 * @param windowChunks limit on unacknowledged chunks
 * @param resendAfter time without an acknowledgement after which chunks are resent
 * @param idleTimeout time without a message after which either side aborts the transfer
 */
public record SnapshotSettings(
        int chunkBytes, int windowChunks, Throttle throttle, Duration resendAfter, Duration idleTimeout) {
    /**
     * Limit on the ramp-up, as a fraction of the transfer time at the full rate, so that small stores are not delayed.
     */
    private static final double MAX_RAMP_UP_FRACTION = 1.0 / 6;

    /** The production settings. */
    public static final SnapshotSettings DEFAULTS = new SnapshotSettings(
            SnapshotEncoder.CHUNK_BYTES,
            4,
            new Throttle(24L << 20, Duration.ofSeconds(45), Duration.ofSeconds(6)),
            Duration.ofSeconds(1),
            Duration.ofSeconds(30));

    public SnapshotSettings {
        if (chunkBytes < 64) throw new IllegalArgumentException("chunkBytes must be at least 64: " + chunkBytes);
        if (windowChunks < 1) throw new IllegalArgumentException("windowChunks must be positive: " + windowChunks);
    }

    /**
     * Limits the rate at which the leader reads its store.
     *
     * @param bytesPerSecond the rate for a small store, which limits the impact on clients
     * @param targetDuration a larger store is read fast enough to be sent in about this time, since the entries after
     *     the snapshot must stay in memory meanwhile; a peer that needs another snapshot within this time gets it
     *     unthrottled
     * @param rampUp time in which the rate for a large store grows from a sixteenth to its full value, slowly at first:
     *     a peer that needs a snapshot has often just started, and its JIT compiler is still warming up
     */
    public record Throttle(long bytesPerSecond, Duration targetDuration, Duration rampUp) {
        public Throttle {
            if (bytesPerSecond < 1) throw new IllegalArgumentException("rate must be positive: " + bytesPerSecond);
            if (!rampUp.isPositive()) throw new IllegalArgumentException("rampUp must be positive: " + rampUp);
        }
    }

    /** The interval between two chunks, {@code elapsedNanos} after the transfer started. */
    long nanosPerChunk(long storeBytes, long elapsedNanos) {
        double bytesPerNano = Math.max(
                throttle.bytesPerSecond() / 1e9,
                (double) storeBytes / throttle.targetDuration().toNanos());
        double rampUpNanos =
                Math.min((double) throttle.rampUp().toNanos(), storeBytes / bytesPerNano * MAX_RAMP_UP_FRACTION);
        double remainingFraction = elapsedNanos < rampUpNanos ? 1 - elapsedNanos / rampUpNanos : 0;
        return Math.round(chunkBytes / bytesPerNano * (1 + 15 * remainingFraction * remainingFraction));
    }
}

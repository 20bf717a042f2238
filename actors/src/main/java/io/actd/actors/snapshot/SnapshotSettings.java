package io.actd.actors.snapshot;

import java.time.Duration;

/**
 * Sizes and timeouts of snapshot transfers.
 *
 * @param chunkBytes size of a chunk, at least 64
 * @param windowChunks limit on unacknowledged chunks; a member with a small heap uses fewer
 * @param resendAfter time without an acknowledgement after which chunks are resent, if the transport may have lost them
 * @param idleTimeout time without a message after which either side interrupts the transfer
 */
public record SnapshotSettings(int chunkBytes, int windowChunks, Duration resendAfter, Duration idleTimeout) {
    public SnapshotSettings {
        if (chunkBytes < 64) throw new IllegalArgumentException("chunkBytes must be at least 64: " + chunkBytes);
        if (windowChunks < 1) throw new IllegalArgumentException("windowChunks must be positive: " + windowChunks);
    }

    /** Returns the production settings for this chunk size. */
    public static SnapshotSettings of(int chunkBytes) {
        return new SnapshotSettings(chunkBytes, 32, Duration.ofSeconds(1), Duration.ofSeconds(30));
    }
}

package io.actd.actors.member;

import io.actd.persistence.backend.split.BackendFactory;
import io.actd.persistence.wal.WalOptions;
import io.actd.statemachine.snapshot.SnapshotEncoder;

/**
 * Storage settings that tests and the simulation can change, but operators cannot.
 *
 * @param engine opens the backend of each store
 * @param walSegmentBytes size at which the WAL rolls over to a new segment
 * @param snapshotChunkBytes size of the messages in which a snapshot is sent to a peer
 */
public record StorageSettings(BackendFactory engine, long walSegmentBytes, int snapshotChunkBytes) {
    /** The production settings. */
    public static final StorageSettings DEFAULT =
            new StorageSettings(BackendFactory.NATIVE, WalOptions.DEFAULTS.segmentBytes(), SnapshotEncoder.CHUNK_BYTES);

    public StorageSettings withEngine(BackendFactory other) {
        return new StorageSettings(other, walSegmentBytes, snapshotChunkBytes);
    }
}

package io.actd.actors.member;

import io.actd.persistence.backend.BackendFactory;
import io.actd.persistence.wal.WalOptions;

/**
 * Storage settings that tests and the simulation can change, but operators cannot.
 *
 * @param engine opens the backend of each store
 * @param walSegmentBytes size at which the WAL rolls over to a new segment
 */
public record StorageSettings(BackendFactory engine, long walSegmentBytes) {
    /** The production settings. */
    public static final StorageSettings DEFAULT =
            new StorageSettings(BackendFactory.NATIVE, WalOptions.DEFAULTS.segmentBytes());

    /** Returns these settings with another backend factory. */
    public StorageSettings withEngine(BackendFactory other) {
        return new StorageSettings(other, walSegmentBytes);
    }
}

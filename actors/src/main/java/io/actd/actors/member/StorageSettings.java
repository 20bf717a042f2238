package io.actd.actors.member;

import io.actd.persistence.backend.BackendFactory;
import io.actd.persistence.wal.WalOptions;

/**
 * Storage settings that an operator can not change, but tests and the simulation can.
 *
 * @param engine opens the engines of stores
 * @param walSegmentBytes size at which the log begins a new segment
 */
public record StorageSettings(BackendFactory engine, long walSegmentBytes) {
    /** The settings of a real process. */
    public static final StorageSettings DEFAULT =
            new StorageSettings(BackendFactory.NATIVE, WalOptions.DEFAULTS.segmentBytes());

    /** The same settings with another engine. */
    public StorageSettings withEngine(BackendFactory other) {
        return new StorageSettings(other, walSegmentBytes);
    }
}

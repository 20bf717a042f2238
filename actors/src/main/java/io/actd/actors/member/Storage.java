package io.actd.actors.member;

import io.actd.persistence.backend.Engine;
import io.actd.persistence.wal.WalOptions;

/**
 * Storage settings that an operator can not change, but tests and the simulation can.
 *
 * @param engine opens the engines of stores
 * @param walSegmentBytes size at which the log begins a new segment
 */
public record Storage(Engine engine, long walSegmentBytes) {
    /** The settings of a real process. */
    public static final Storage DEFAULT = new Storage(Engine.NATIVE, WalOptions.DEFAULTS.segmentBytes());

    /** The same settings with another engine. */
    public Storage withEngine(Engine other) {
        return new Storage(other, walSegmentBytes);
    }
}

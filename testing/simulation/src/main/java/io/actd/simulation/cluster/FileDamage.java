package io.actd.simulation.cluster;

import io.actd.persistence.testkit.SimulatedDisk;
import java.io.IOException;
import java.io.UncheckedIOException;

/** Damage to one file of a store, at or from a bit. */
public record FileDamage(Kind kind, SimulatedDisk.Bit at) {
    private static final int ZEROED_BYTES = 512;

    /** The kinds of damage. All but the last affect a blob file. */
    public enum Kind {
        FLIPPED_BIT,
        ZEROED_RANGE,
        TRUNCATED,
        UNREADABLE,
        MISSING,
        FLIPPED_BIT_IN_ENGINE
    }

    void applyTo(SimulatedDisk disk) {
        try {
            switch (kind) {
                case FLIPPED_BIT, FLIPPED_BIT_IN_ENGINE -> disk.flipBit(at.file(), at.position(), at.bit());
                case ZEROED_RANGE -> disk.zero(at.file(), at.position(), ZEROED_BYTES);
                case TRUNCATED -> disk.cutOff(at.file(), at.position());
                case UNREADABLE -> disk.makeUnreadable(at.file(), at.position());
                case MISSING -> disk.lose(at.file());
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}

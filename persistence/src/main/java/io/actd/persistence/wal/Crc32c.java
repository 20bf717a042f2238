package io.actd.persistence.wal;

import io.actd.persistence.backend.Checksum;
import java.util.OptionalInt;
import java.util.zip.CRC32C;

/**
 * A CRC-32C that can resume from any earlier value (spec FM-2), at the speed of the JDK's intrinsic.
 *
 * <p>The JDK's class cannot be seeded. But an update with four bytes is a bijection on its 32-bit state, so for every
 * value there are four bytes that lead to it from the initial state. Feeding those first has the effect of a seed.
 */
public final class Crc32c {
    private static final int POLYNOMIAL = 0x82F63B78;
    private static final int START = 0xFFFFFFFF;

    private final CRC32C crc = new CRC32C();

    /** Resumes from a finished checksum; 0 is the checksum of no bytes. */
    public void startFrom(int value) {
        crc.reset();
        if (value == 0) return;
        int seed = unshift(~value) ^ START;
        for (int i = 0; i < 32; i += 8) crc.update(seed >>> i);
    }

    /** Appends a range of the array. */
    public void update(byte[] bytes, int from, int length) {
        crc.update(bytes, from, length);
    }

    /** Returns the checksum of all bytes so far. */
    public int value() {
        return (int) crc.getValue();
    }

    /**
     * Finds the single flipped bit that explains a mismatch. Returns its byte's index among the last {@code length}
     * bytes, {@code length} if it is in the stored checksum, or empty if no single bit explains it.
     *
     * <p>A flipped bit changes the checksum by a value that depends only on its distance from the end. Other corruption
     * looks like this with a probability of 8 length / 2³².
     */
    static OptionalInt flippedByte(int stored, int computed, int length) {
        if (Integer.bitCount(stored ^ computed) == 1) return OptionalInt.of(length);
        long bit = Checksum.findFlippedBit(stored, computed, length);
        return bit < 0 ? OptionalInt.empty() : OptionalInt.of((int) (bit / Byte.SIZE));
    }

    /** Runs the register backwards over four zero bytes. */
    private static int unshift(int register) {
        int s = register;
        for (int i = 0; i < Integer.SIZE; i++) s = s < 0 ? ((s ^ POLYNOMIAL) << 1) | 1 : s << 1;
        return s;
    }
}

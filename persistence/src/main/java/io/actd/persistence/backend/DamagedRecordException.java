package io.actd.persistence.backend;

import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Thrown if one value in a blob file is damaged. The rest of the store can still be used, and so can the cursor that
 * has thrown it.
 */
public final class DamagedRecordException extends CorruptStoreException {
    private static final long serialVersionUID = 1L;

    private final byte[] value;
    private final int crc;
    private boolean lost;

    /**
     * Creates the exception for a value in this file.
     *
     * @param value what the file has instead of the value with this CRC-32C; empty if it cannot be read
     */
    public DamagedRecordException(Path file, String detail, byte[] value, int crc) {
        super(file, detail);
        this.value = value;
        this.crc = crc;
    }

    /** Returns true if no member has an intact copy. Otherwise a repair may still succeed. */
    public boolean isLost() {
        return lost;
    }

    /** Makes {@link #isLost} true. */
    public void markLost() {
        lost = true;
    }

    /**
     * Returns the record that differs from the damaged one in one bit and has the right checksum, or null if there is
     * none. It is good enough to learn the record's key, but must not be served: in a value of 1 MiB, one in 512 larger
     * faults looks like a single bit.
     */
    public byte @Nullable [] withBitFlippedBack() {
        long bit = Checksum.findFlippedBit(crc, Checksum.of(value), value.length);
        if (bit < 0) return null;
        var corrected = value.clone();
        corrected[(int) (bit / Byte.SIZE)] ^= (byte) (1 << (bit % Byte.SIZE));
        return corrected;
    }
}

package io.actd.persistence.backend;

import java.nio.file.Path;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Thrown if one value in a blob file is damaged. The rest of the store can still be used, and so can the cursor that
 * has thrown it.
 */
public final class DamagedRecordException extends CorruptStoreException {
    private static final long serialVersionUID = 1L;

    private final transient Supplier<byte @Nullable []> corrected;
    private boolean lost;

    /**
     * Creates the exception for a value in this file.
     *
     * @param corrected computes {@link #withBitFlippedBack}
     */
    public DamagedRecordException(Path file, String detail, Supplier<byte @Nullable []> corrected) {
        super(file, detail);
        this.corrected = corrected;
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
        return corrected.get();
    }
}

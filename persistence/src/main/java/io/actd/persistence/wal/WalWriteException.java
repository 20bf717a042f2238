package io.actd.persistence.wal;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;

/**
 * Thrown if an I/O operation of the WAL fails. The WAL accepts no more writes, because it is unknown what is durable
 * after a failed sync.
 */
public final class WalWriteException extends UncheckedIOException {
    /** Reports a failed {@code action}, a verb such as "open", on a file or directory. */
    public WalWriteException(String action, Path path, IOException cause) {
        super("WAL failed: " + action + " " + path + ": " + cause.getMessage(), cause);
    }

    /** Reports a failed {@code action} at a byte offset of a segment. */
    public WalWriteException(String action, Path path, long position, IOException cause) {
        super("WAL failed: " + action + " " + path + " at byte " + position + ": " + cause.getMessage(), cause);
    }
}

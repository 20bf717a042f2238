package io.actd.persistence.wal;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;

/** The disk failed. The log takes no more writes: after a failed sync it is unknown what is durable. */
public final class WalWriteException extends UncheckedIOException {
    private static final long serialVersionUID = 1L;

    public WalWriteException(String action, Path path, IOException cause) {
        super("WAL failed: " + action + " " + path + ": " + cause.getMessage(), cause);
    }

    public WalWriteException(String action, Path path, long position, IOException cause) {
        super("WAL failed: " + action + " " + path + " at byte " + position + ": " + cause.getMessage(), cause);
    }
}

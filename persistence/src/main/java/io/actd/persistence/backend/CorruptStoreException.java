package io.actd.persistence.backend;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;

/**
 * Thrown if a file of a store is missing, cannot be read, or does not match its checksum. It says nothing about the
 * member's WAL.
 */
public class CorruptStoreException extends UncheckedIOException {
    private static final long serialVersionUID = 1L;

    /** Creates the exception with a message that names the file. */
    public CorruptStoreException(String reason) {
        super(reason, new IOException(reason));
    }

    /** Creates the exception for a fault in a file or directory. */
    public CorruptStoreException(Path path, String detail) {
        this(path + " is corrupt: " + detail);
    }
}

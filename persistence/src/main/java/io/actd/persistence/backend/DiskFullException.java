package io.actd.persistence.backend;

import java.io.IOException;
import java.io.UncheckedIOException;

/** Thrown if a storage engine lacks the disk space to open or write a database. Its files are not damaged. */
public final class DiskFullException extends UncheckedIOException {
    private static final long serialVersionUID = 1L;

    /** Creates the exception with a message that names the database. */
    public DiskFullException(String reason, Exception cause) {
        super(reason, new IOException(cause));
    }
}

package io.actd.persistence.wal;

import io.actd.raft.LogRollbackException;
import java.nio.file.Path;

/**
 * The log does not say what was written into it, at a place where a crash cannot be the reason (spec FM-35).
 *
 * <p>Thrown before anything on disk is changed. The member must not start with this log.
 */
public final class CorruptWalException extends LogRollbackException {
    private static final long serialVersionUID = 1L;

    private final transient Path path;
    private final long offset;
    private final String reason;

    public CorruptWalException(Path path, long offset, String reason) {
        super("WAL damaged: " + path + " at byte " + offset + ": " + reason);
        this.path = path;
        this.offset = offset;
        this.reason = reason;
    }

    /** The segment. */
    public Path path() {
        return path;
    }

    /** Where the wrong record starts in the segment. */
    public long offset() {
        return offset;
    }

    public String reason() {
        return reason;
    }
}

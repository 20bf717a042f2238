package io.actd.persistence.wal;

import io.actd.raft.LogRollbackException;
import java.nio.file.Path;

/**
 * Thrown if the WAL is corrupt in a way that a crash cannot explain (spec FM-35).
 *
 * <p>Nothing on disk has been modified at that point. The member must not start with this WAL.
 */
public final class CorruptWalException extends LogRollbackException {
    private final transient Path path;
    private final long offset;
    private final String reason;

    /** Reports an invalid record at a byte offset of a segment. */
    public CorruptWalException(Path path, long offset, String reason) {
        super("WAL corrupt: " + path + " at byte " + offset + ": " + reason);
        this.path = path;
        this.offset = offset;
        this.reason = reason;
    }

    public Path path() {
        return path;
    }

    /** Returns the byte offset of the invalid record in the segment. */
    public long offset() {
        return offset;
    }

    /** Returns what is wrong, without the location. */
    public String reason() {
        return reason;
    }
}

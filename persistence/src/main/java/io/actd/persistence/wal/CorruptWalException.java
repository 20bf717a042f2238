package io.actd.persistence.wal;

import io.actd.raft.LogRollbackException;
import java.nio.file.Path;

/**
 * Thrown if the WAL is corrupt in a way that a crash cannot explain (spec FM-35).
 *
 * <p>Nothing on disk has been modified at that point. The member must not start with this WAL.
 */
public final class CorruptWalException extends LogRollbackException {
    /** Reports an invalid record at a byte offset of a segment. */
    public CorruptWalException(Path path, long offset, String reason) {
        super("WAL corrupt: " + path + " at byte " + offset + ": " + reason);
    }
}

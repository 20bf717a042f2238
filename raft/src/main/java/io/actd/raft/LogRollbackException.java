package io.actd.raft;

/**
 * Thrown when this member may have lost state that it acknowledged to its peers: its WAL is corrupt, is older than what
 * it acknowledged, or belongs to another disk. It must not rejoin the cluster with this disk (ADR 8).
 */
public class LogRollbackException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** Creates the exception with a message that names the affected file or entry. */
    public LogRollbackException(String reason) {
        super(reason);
    }
}

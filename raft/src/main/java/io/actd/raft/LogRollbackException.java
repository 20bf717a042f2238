package io.actd.raft;

/**
 * Thrown when this member may have lost what it promised to the others: its files are damaged or older than what it
 * acknowledged, or another disk is in their place. It must not take part with this disk again (ADR 8).
 */
public class LogRollbackException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** @param reason names the file or the entry */
    public LogRollbackException(String reason) {
        super(reason);
    }
}

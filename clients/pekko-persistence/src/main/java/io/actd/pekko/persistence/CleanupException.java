package io.actd.pekko.persistence;

/**
 * The cleanup of a list has failed at one persistence ID. All IDs before it are done, and a few after it may be. The
 * cause is the failure that the method for a single ID reports.
 */
public final class CleanupException extends RuntimeException {
    private static final long serialVersionUID = 1;

    /** The ID that has failed. */
    private final String persistenceId;

    CleanupException(String persistenceId, Throwable cause) {
        super("cannot clean up " + persistenceId + ": " + cause, cause);
        this.persistenceId = persistenceId;
    }

    /** The first ID of the list whose cleanup has failed. */
    public String persistenceId() {
        return persistenceId;
    }
}

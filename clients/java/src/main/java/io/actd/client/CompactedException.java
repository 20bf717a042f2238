package io.actd.client;

/** The store no longer keeps the requested revision. */
public final class CompactedException extends StoreException {
    private final long revision;

    CompactedException(String message, String status, long revision) {
        super(message, status);
        this.revision = revision;
    }

    /** The oldest revision that can still be read; 0 if the store did not tell it. */
    public long revision() {
        return revision;
    }
}

package io.actd.client;

/** The requested revision has been compacted. */
public final class CompactedException extends StoreException {
    private final long revision;

    CompactedException(String message, String status, long revision) {
        super(message, status);
        this.revision = revision;
    }

    /** The oldest revision that can still be read; 0 if unknown. */
    public long revision() {
        return revision;
    }
}

package io.actd.client;

import java.time.Instant;

/**
 * The cluster cannot tell which of several revisions was current at a time, because it has recorded their writes as one
 * period. {@link Store#changes} lists the changes between the two bounds.
 */
public final class InexactTimeException extends StoreException {
    private final long earliestRevision;
    private final long latestRevision;

    InexactTimeException(Instant time, long earliestRevision, long latestRevision) {
        super(
                "actd: the revision at that time is not known exactly: at " + time + ", it was one from "
                        + earliestRevision + " to " + latestRevision,
                "FAILED_PRECONDITION");
        this.earliestRevision = earliestRevision;
        this.latestRevision = latestRevision;
    }

    /** The last revision that was certainly written by that time. */
    public long earliestRevision() {
        return earliestRevision;
    }

    /** The last revision that may have been written by that time. */
    public long latestRevision() {
        return latestRevision;
    }
}

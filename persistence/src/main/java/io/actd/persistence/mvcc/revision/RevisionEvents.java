package io.actd.persistence.mvcc.revision;

import io.actd.protocol.mvcc.Event;
import java.util.List;

/**
 * The changes of one revision.
 *
 * @param revision main revision
 * @param events in order of sub revision, without {@code prev_kv}; empty if they are {@link #isOmitted omitted}
 */
public record RevisionEvents(long revision, List<Event> events) {
    /** Estimate of the heap that a decoded event takes in addition to its encoded size. */
    public static final int EVENT_OVERHEAD_BYTES = 200;

    /** Returns whether there were too many changes to keep in memory. They have to be read from the store's history. */
    public boolean isOmitted() {
        return events.isEmpty();
    }
}

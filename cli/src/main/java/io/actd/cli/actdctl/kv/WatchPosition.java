package io.actd.cli.actdctl.kv;

import io.actd.protocol.api.WatchResponse;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the position of a watch with {@code fragment}. A watch can resume only at the start of a revision, so the
 * events of an interrupted revision arrive again and are dropped here. Not thread-safe.
 */
final class WatchPosition {
    /** The first revision that is not known to be complete; 0 for "from now on". */
    private long revision;
    /** The number of events of that revision that were delivered. */
    private long delivered;
    /** The number of events of that revision received on the current watch. */
    private long received;

    WatchPosition(long startRevision) {
        this.revision = startRevision;
    }

    /** Returns the start revision for a new watch. */
    long resume() {
        received = 0;
        return revision;
    }

    /** Returns the response without duplicate events; null if all were duplicates. */
    @Nullable
    WatchResponse advance(WatchResponse response) {
        if (response.getEventsCount() == 0) {
            if (!response.getCreated() || revision == 0) {
                moveTo(response.getHeader().getRevision() + 1);
            }
            return response;
        }
        var unseen = response.toBuilder().clearEvents();
        for (var event : response.getEventsList()) {
            moveTo(event.getKv().getModRevision());
            if (++received <= delivered) continue;
            delivered++;
            unseen.addEvents(event);
        }
        if (!response.getFragment()) moveTo(revision + 1);
        return unseen.getEventsCount() == 0 ? null : unseen.build();
    }

    private void moveTo(long next) {
        if (next == revision) return;
        revision = next;
        delivered = 0;
        received = 0;
    }
}

package io.actd.cli.actdctl;

import io.actd.protocol.api.WatchResponse;
import org.jspecify.annotations.Nullable;

/**
 * How far a watch with {@code fragment} has come. A watch can resume only at the start of a revision, so the events of an
 * interrupted revision come again and are dropped here. For one thread.
 */
final class WatchPosition {
    /** The first revision that is not known to be complete; 0 for "from now on". */
    private long revision;
    /** Events of that revision that were passed on. */
    private long passedOn;
    /** Events of that revision that the current watch has sent. */
    private long received;

    WatchPosition(long startRevision) {
        this.revision = startRevision;
    }

    /** A new watch begins: returns its start revision. */
    long resume() {
        received = 0;
        return revision;
    }

    /** Returns the response without the events that came before; null if it had only such events. */
    @Nullable
    WatchResponse advance(WatchResponse response) {
        if (response.getEventsCount() == 0) {
            if (!response.getCreated() || revision == 0)
                moveTo(response.getHeader().getRevision() + 1);
            return response;
        }
        var unseen = response.toBuilder().clearEvents();
        for (var event : response.getEventsList()) {
            moveTo(event.getKv().getModRevision());
            if (++received <= passedOn) continue;
            passedOn++;
            unseen.addEvents(event);
        }
        if (!response.getFragment()) moveTo(revision + 1);
        return unseen.getEventsCount() == 0 ? null : unseen.build();
    }

    private void moveTo(long next) {
        if (next == revision) return;
        revision = next;
        passedOn = 0;
        received = 0;
    }
}

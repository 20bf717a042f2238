package io.actd.cli.backup;

import io.actd.protocol.api.WatchResponse;
import io.actd.protocol.mvcc.Event;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Tracks the responses of a watch on all keys: assigns sub-revisions to events, and detects missing revisions. */
public final class RevisionTracker {
    /** Receives the events of a watch. */
    @FunctionalInterface
    public interface EventConsumer {
        /** Receives an event and its zero-based position within its revision. */
        void accept(Event event, int sub) throws IOException;
    }

    /** Thrown if the watch skipped a revision, which is an error because every revision has events. */
    public static final class MissingRevisionException extends IOException {
        MissingRevisionException(long from, long to) {
            super("changes from revision " + from + " to " + to + " are missing");
        }
    }

    private long lastComplete;
    /** The partially received revision; equal to {@link #lastComplete} if there is none. */
    private long partial;

    private int nextSub;
    /** The number of events of revision {@code whole + 1} already delivered, including by an earlier watch. */
    private int delivered;

    private @Nullable Event last;

    /** Creates a tracker that expects the revision after {@code lastComplete}. */
    public RevisionTracker(long lastComplete) {
        this.lastComplete = lastComplete;
        this.partial = lastComplete;
    }

    /**
     * Delivers each new event of the response exactly once, even if a watch was interrupted within its revision.
     *
     * @throws MissingRevisionException if a revision was skipped
     */
    public void add(WatchResponse response, EventConsumer changes) throws IOException {
        if (response.getCanceled()) return; // from the watch that only fetches the compact revision
        if (response.getCreated()) partial = lastComplete; // a new watch sends an incomplete revision again
        for (var event : response.getEventsList()) {
            long revision = event.getKv().getModRevision();
            if (revision >= lastComplete) last = event;
            if (revision <= lastComplete) continue;
            if (revision != partial) {
                complete();
                if (revision != lastComplete + 1) throw new MissingRevisionException(lastComplete + 1, revision - 1);
                partial = revision;
                nextSub = 0;
            }
            if (nextSub == delivered) changes.accept(event, delivered++);
            nextSub++;
        }
        if (!response.getFragment()) complete();
    }

    private void complete() {
        if (partial == lastComplete) return;
        lastComplete = partial;
        delivered = 0;
    }

    /** Returns the last revision whose events have all been received. */
    public long lastComplete() {
        return lastComplete;
    }

    /** Returns the last event of revision {@link #lastComplete}; null if it was not received. */
    public @Nullable Event lastChange() {
        return last != null && last.getKv().getModRevision() == lastComplete ? last : null;
    }
}

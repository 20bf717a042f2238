package io.actd.cli.backup;

import io.actd.protocol.api.WatchResponse;
import io.actd.protocol.mvcc.Event;
import java.io.IOException;
import java.io.Serial;
import org.jspecify.annotations.Nullable;

/** Tracks the responses of a watch on all keys: assigns sub-revisions to events, and detects missing revisions. */
public final class RevisionTracker {
    /** Receives the events of a watch. */
    @FunctionalInterface
    public interface Changes {
        /** Receives an event and its zero-based position within its revision. */
        void change(Event event, int sub) throws IOException;
    }

    /** Thrown if the watch skipped a revision, which is an error because every revision has events. */
    public static final class Missing extends IOException {
        @Serial
        private static final long serialVersionUID = 1L;

        Missing(long from, long to) {
            super("changes from revision " + from + " to " + to + " are missing");
        }
    }

    private long whole;
    /** The partially received revision; equal to {@link #whole} if there is none. */
    private long partial;

    private int nextSub;
    /** The number of events of revision {@code whole + 1} already delivered, including by an earlier watch. */
    private int passedOn;

    private @Nullable Event last;

    /** Creates a tracker that expects the revision after {@code whole}. */
    public RevisionTracker(long whole) {
        this.whole = whole;
        this.partial = whole;
    }

    /**
     * Delivers each new event of the response exactly once, even if a watch was interrupted within its revision.
     *
     * @throws Missing if a revision was skipped
     */
    public void add(WatchResponse answer, Changes changes) throws IOException {
        if (answer.getCanceled()) return; // from the watch that only fetches the compact revision
        if (answer.getCreated()) partial = whole; // a new watch sends an incomplete revision again
        for (var event : answer.getEventsList()) {
            long revision = event.getKv().getModRevision();
            if (revision >= whole) last = event;
            if (revision <= whole) continue;
            if (revision != partial) {
                complete();
                if (revision != whole + 1) throw new Missing(whole + 1, revision - 1);
                partial = revision;
                nextSub = 0;
            }
            if (nextSub == passedOn) changes.change(event, passedOn++);
            nextSub++;
        }
        if (!answer.getFragment()) complete();
    }

    private void complete() {
        if (partial == whole) return;
        whole = partial;
        passedOn = 0;
    }

    /** Returns the last revision whose events have all been received. */
    public long whole() {
        return whole;
    }

    /** Returns the last event of revision {@link #whole}; null if it was not received. */
    public @Nullable Event lastChange() {
        return last != null && last.getKv().getModRevision() == whole ? last : null;
    }
}

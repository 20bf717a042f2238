package io.actd.cli.backup;

import io.actd.protocol.api.WatchResponse;
import io.actd.protocol.mvcc.Event;
import java.io.IOException;
import java.io.Serial;
import org.jspecify.annotations.Nullable;

/** Follows the answers of a watch of all keys. It numbers the changes within each revision, and notices missing revisions. */
public final class RevisionTracker {
    /** Takes a change and its place within its revision, from 0 on. */
    @FunctionalInterface
    public interface Changes {
        void change(Event event, int sub) throws IOException;
    }

    /** The watch left out a revision. That must not happen, because every revision has changes. */
    public static final class Missing extends IOException {
        @Serial
        private static final long serialVersionUID = 1L;

        Missing(long from, long to) {
            super("changes from revision " + from + " to " + to + " are missing");
        }
    }

    private long whole;
    /** The revision of which only a part has come; equal to {@link #whole} if there is none. */
    private long partial;

    private int nextSub;
    /** How many changes of revision {@code whole + 1} were passed on, also those of an earlier watch. */
    private int passedOn;

    private @Nullable Event last;

    /** @param whole the last revision that is already complete */
    public RevisionTracker(long whole) {
        this.whole = whole;
        this.partial = whole;
    }

    /** Gives each new change of the answer to {@code changes}, once, even if a watch was interrupted within its revision. */
    public void add(WatchResponse answer, Changes changes) throws IOException {
        if (answer.getCanceled()) return; // of the other watch, which only asks for the compacted revision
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

    /** The last complete revision: all changes up to it have come. */
    public long whole() {
        return whole;
    }

    /** The last change of revision {@link #whole}; null if it has not come. */
    public @Nullable Event lastChange() {
        return last != null && last.getKv().getModRevision() == whole ? last : null;
    }
}

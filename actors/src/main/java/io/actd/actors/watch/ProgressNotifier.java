package io.actd.actors.watch;

import java.util.Collection;
import java.util.function.Consumer;

/**
 * Tells the client of one stream how far its watches have come (spec W-21 to W-24). The hub is asked first, because its
 * answer comes after every event up to the revision it names. Part of the {@link WatchStream}.
 */
final class ProgressNotifier {
    private final Collection<Watcher> watches;
    private final WatchSource source;
    private final ResponseQueue outgoing;
    private final Consumer<Boolean> queryHub;

    /**
     * @param watches of the stream, a live view
     * @param queryHub asks the hub up to which revision it has published; true if the client asked for progress
     */
    ProgressNotifier(
            Collection<Watcher> watches, WatchSource source, ResponseQueue outgoing, Consumer<Boolean> queryHub) {
        this.watches = watches;
        this.source = source;
        this.outgoing = outgoing;
        this.queryHub = queryHub;
    }

    /** The client asks. False if it gets no answer: no watch, or one that is not caught up (spec W-23). */
    boolean onRequest() {
        boolean synced = !watches.isEmpty() && watches.stream().allMatch(w -> w.state == Watcher.State.LIVE);
        if (synced) queryHub.accept(true);
        return synced;
    }

    /** The answer to {@link #onRequest}; none if a watch fell behind meanwhile. */
    void respond(long revision) {
        boolean complete = !watches.isEmpty() && watches.stream().allMatch(watch -> watch.isCompleteAt(revision));
        if (complete) outgoing.add(WatchResponses.progress(source.headers().at(revision), WatchSpec.NO_ID));
    }

    /** Spec W-21: a watch that got no event for a whole period is due for a progress note. */
    void tick() {
        boolean any = false;
        for (var watch : watches) {
            watch.progressDue = watch.spec.progressNotify() && watch.idle;
            watch.idle = true;
            any |= watch.progressDue;
        }
        if (any) queryHub.accept(false);
    }

    void sendDue(long revision) {
        for (var watch : watches) {
            if (watch.progressDue && watch.isCompleteAt(revision) && outgoing.hasCapacity()) {
                outgoing.add(WatchResponses.progress(source.headers().at(revision), watch.spec.id()));
            }
            watch.progressDue = false;
        }
    }
}

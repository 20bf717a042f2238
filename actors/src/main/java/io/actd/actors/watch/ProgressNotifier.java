package io.actd.actors.watch;

import java.util.Collection;
import java.util.function.Consumer;

/**
 * Sends the progress notifications of one {@link WatchStream} (spec W-21 to W-24). It queries the hub first, because
 * the hub's response arrives after every event up to the revision that it reports.
 *
 * @param watches a live view of the stream's watches
 * @param queryHub requests the hub's published revision; the argument is true for a client's progress request
 */
record ProgressNotifier(
        Collection<Watcher> watches, WatchSource source, ResponseQueue outgoing, Consumer<Boolean> queryHub) {
    /**
     * Handles a progress request. Returns false if it gets no response: there is no watch, or an unsynced one (spec
     * W-23).
     */
    boolean onRequest() {
        boolean synced = !watches.isEmpty() && watches.stream().allMatch(w -> w.state == Watcher.State.LIVE);
        if (synced) queryHub.accept(true);
        return synced;
    }

    /** Responds to the request of {@link #onRequest}, unless a watch has become unsynced since. */
    void respond(long revision) {
        boolean complete = !watches.isEmpty() && watches.stream().allMatch(watch -> watch.isCompleteAt(revision));
        if (complete) outgoing.add(WatchResponses.head(source.headers().at(revision), WatchSpec.NO_ID));
    }

    /** Spec W-21: a watch that got no event for a whole interval is due for a progress notification. */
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
                outgoing.add(WatchResponses.head(source.headers().at(revision), watch.spec.id()));
            }
            watch.progressDue = false;
        }
    }
}

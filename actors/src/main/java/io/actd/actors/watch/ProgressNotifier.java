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
    private final Consumer<Boolean> askHub;

    /**
     * @param watches of the stream, a live view
     * @param askHub asks the hub up to which revision it has published; true if the client asked for progress
     */
    ProgressNotifier(
            Collection<Watcher> watches, WatchSource source, ResponseQueue outgoing, Consumer<Boolean> askHub) {
        this.watches = watches;
        this.source = source;
        this.outgoing = outgoing;
        this.askHub = askHub;
    }

    /** The client asks. False if it gets no answer: no watch, or one that is not caught up (spec W-23). */
    boolean ask() {
        boolean synced = !watches.isEmpty() && watches.stream().allMatch(w -> w.state == Watcher.State.LIVE);
        if (synced) askHub.accept(true);
        return synced;
    }

    /** The answer to {@link #ask}; none if a watch fell behind meanwhile. */
    void answer(long revision) {
        boolean complete = !watches.isEmpty() && watches.stream().allMatch(watch -> watch.isCompleteAt(revision));
        if (complete) outgoing.add(WatchResponses.progress(source.headers().at(revision), WatchSpec.NO_ID));
    }

    /** Spec W-21: a watch that got no event for a whole period is due for a progress note. */
    void tick() {
        boolean any = false;
        for (var watch : watches) {
            watch.noteDue = watch.spec.progressNotify() && watch.quiet;
            watch.quiet = true;
            any |= watch.noteDue;
        }
        if (any) askHub.accept(false);
    }

    void sendDue(long revision) {
        for (var watch : watches) {
            if (watch.noteDue && watch.isCompleteAt(revision) && outgoing.hasRoom()) {
                outgoing.add(WatchResponses.progress(source.headers().at(revision), watch.spec.id()));
            }
            watch.noteDue = false;
        }
    }
}

package io.actd.actors.watch;

import java.util.ArrayDeque;
import java.util.Queue;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Sends the progress notifications of one {@link WatchStream} (spec W-21 to W-24, W-38). Their revision comes from the
 * hub, because the hub's message arrives after every event up to that revision. Confined to its stream.
 */
final class ProgressNotifier {
    /** Why progress is reported. */
    enum Cause {
        REQUEST,
        INTERVAL,
        COMPACTION,
        DRAIN
    }

    private final StreamContext stream;

    private final Consumer<Cause> queryHub;

    /** The registrations of the watches that wait for room in the queue, to be told {@link #pendingRevision}. */
    private final Queue<Long> pending = new ArrayDeque<>(0);

    private long pendingRevision;
    /** Whether a watch was unsynced at the last compaction, so that the notifications must be repeated. */
    private boolean skippedUnsynced;

    private WatchStream.@Nullable Drain drain;

    /** Whether the last notifications for {@link #drain} are selected, and the stream has not been told to end yet. */
    private boolean drainSelected;

    /**
     * Creates the notifier of one stream.
     *
     * @param queryHub requests a call of {@link #onPublished}
     */
    ProgressNotifier(StreamContext stream, Consumer<Cause> queryHub) {
        this.stream = stream;
        this.queryHub = queryHub;
    }

    /**
     * Handles a progress request. Returns false if it gets no response: there is no watch, or an unsynced one (spec
     * W-23).
     */
    boolean onRequest() {
        var watches = stream.watchers().all();
        boolean synced = !watches.isEmpty() && watches.stream().allMatch(w -> w.state == Watcher.State.LIVE);
        if (synced) queryHub.accept(Cause.REQUEST);
        return synced;
    }

    /**
     * Marks the watches that are due for a progress notification, because they got no event for a whole interval (spec
     * W-21).
     */
    void tick() {
        boolean any = false;
        for (var watch : stream.watchers().all()) {
            watch.progressDue = watch.spec.progressNotify() && watch.idle;
            watch.idle = true;
            any |= watch.progressDue;
        }
        if (any) queryHub.accept(Cause.INTERVAL);
    }

    /** Sends the last notifications of a stream, and ends it when they are delivered. */
    void drain(WatchStream.Drain request) {
        if (drain != null && request.onlyIfResumable()) return;
        drain = request;
        queryHub.accept(Cause.DRAIN);
    }

    /**
     * Returns whether the stream may be about to end, so that it must not confirm another watch. Requests do not wait
     * for a client that reads slowly.
     */
    boolean isDraining() {
        return drain != null && !drainSelected;
    }

    /** Reports progress, now that the synced watches have been sent all events up to this revision. */
    void onPublished(long revision, Cause cause) {
        drainSelected |= cause == Cause.DRAIN;
        switch (cause) {
            case REQUEST -> respond(revision);
            case INTERVAL -> sendDue(revision);
            case COMPACTION, DRAIN -> selectPending(revision);
        }
    }

    /** Responds to the request of {@link #onRequest}, unless a watch has become unsynced since. */
    private void respond(long revision) {
        var watches = stream.watchers().all();
        if (watches.isEmpty() || !watches.stream().allMatch(watch -> watch.isCompleteAt(revision))) return;
        stream.outgoing().add(WatchResponses.head(stream.source().headers().at(revision), WatchSpec.NO_ID));
        for (var watch : watches) watch.resumeRevision = revision;
    }

    private void sendDue(long revision) {
        for (var watch : stream.watchers().all()) {
            if (watch.progressDue
                    && watch.isCompleteAt(revision)
                    && stream.outgoing().hasCapacity()) {
                send(watch, revision);
            }
            watch.progressDue = false;
        }
    }

    /** Selects the watches of spec W-38. Programs that have not asked for progress expect an event in each response. */
    private void selectPending(long revision) {
        pending.clear();
        pendingRevision = revision;
        for (var watch : stream.watchers().all()) {
            if (!watch.spec.progressNotify()) continue;
            if (watch.state == Watcher.State.LIVE) pending.add(watch.registration);
            else skippedUnsynced = true;
        }
    }

    /** Adds pending notifications to a batch that is about to leave, so that they take no room from live events. */
    void sendPending() {
        if (stream.outgoing().isBusy()) return;
        while (!pending.isEmpty() && stream.outgoing().hasCapacity()) {
            var watch = stream.watchers().withRegistration(pending.remove());
            if (watch != null && watch.resumeRevision < pendingRevision && watch.sentRevision <= pendingRevision) {
                send(watch, pendingRevision);
            }
        }
        if (skippedUnsynced && stream.watchers().unsynced.size() == 0) {
            skippedUnsynced = false;
            queryHub.accept(Cause.COMPACTION);
        }
        if (drain != null
                && drainSelected
                && pending.isEmpty()
                && stream.outgoing().isFlushed()) finish(drain);
    }

    private void finish(WatchStream.Drain request) {
        drainSelected = false;
        var store = stream.source().store().get();
        boolean stays = request.onlyIfResumable()
                && !stream.watchers().all().stream().allMatch(watch -> watch.isResumable(store));
        if (stays) drain = null;
        else request.end().run();
    }

    private void send(Watcher watch, long revision) {
        watch.resumeRevision = revision;
        stream.outgoing().add(WatchResponses.head(stream.source().headers().at(revision), watch.spec.id()));
    }
}

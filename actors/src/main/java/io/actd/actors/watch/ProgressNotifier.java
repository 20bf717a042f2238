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
    private final boolean notifiesAll;
    private final Consumer<Cause> queryHub;

    /** The registrations of the watches that wait for room in the queue, to be told {@link #pendingRevision}. */
    private final Queue<Long> pending = new ArrayDeque<>(0);

    private long pendingRevision;
    /** Whether a watch was unsynced at the last compaction, so that the notifications must be repeated. */
    private boolean skippedUnsynced;

    private boolean draining;
    private @Nullable Runnable onDrained;

    /**
     * Creates the notifier of one stream.
     *
     * @param notifiesAll see {@link WatchResponseSink#acceptsUnrequestedProgress}
     * @param queryHub requests a call of {@link #onPublished}
     */
    ProgressNotifier(StreamContext stream, boolean notifiesAll, Consumer<Cause> queryHub) {
        this.stream = stream;
        this.notifiesAll = notifiesAll;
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

    /** Sends the last notifications of a stream, and runs the action when they are delivered. */
    void drain(Runnable action) {
        onDrained = action;
        queryHub.accept(Cause.DRAIN);
    }

    /** Reports progress, now that the synced watches have been sent all events up to this revision. */
    void onPublished(long revision, Cause cause) {
        draining |= cause == Cause.DRAIN;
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

    /**
     * Selects the watches of spec W-38. Many programs expect an event in each response unless they have asked for
     * progress. Such a watch is notified only if it could otherwise be canceled, which is a response without events
     * too.
     */
    private void selectPending(long revision) {
        long compacted = stream.source().store().get().compactedRevision();
        pending.clear();
        pendingRevision = revision;
        for (var watch : stream.watchers().all()) {
            boolean expectsProgress = notifiesAll || watch.spec.progressNotify();
            if (!expectsProgress && !(draining && watch.resumeRevision < compacted)) continue;
            if (watch.state == Watcher.State.LIVE) pending.add(watch.registration);
            else skippedUnsynced = true;
        }
    }

    /** Adds pending notifications to a batch that is about to leave, so that they take no room from live events. */
    void sendPending() {
        if (stream.outgoing().isBusy()) return;
        while (!pending.isEmpty() && stream.outgoing().hasCapacity()) {
            var watch = stream.watchers().withRegistration(pending.remove());
            if (watch != null && watch.resumeRevision < pendingRevision) send(watch, pendingRevision);
        }
        if (skippedUnsynced && stream.watchers().unsynced.size() == 0) {
            skippedUnsynced = false;
            queryHub.accept(Cause.COMPACTION);
        }
        if (draining
                && onDrained != null
                && pending.isEmpty()
                && stream.outgoing().isFlushed()) {
            onDrained.run();
        }
    }

    private void send(Watcher watch, long revision) {
        watch.resumeRevision = revision;
        stream.outgoing().add(WatchResponses.head(stream.source().headers().at(revision), watch.spec.id()));
    }
}

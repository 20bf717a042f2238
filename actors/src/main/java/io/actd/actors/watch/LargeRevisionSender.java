package io.actd.actors.watch;

import io.actd.actors.watch.WatchStream.Measured;
import io.actd.persistence.backend.BackendClosedException;
import io.actd.persistence.mvcc.read.ReadCompactedException;
import io.actd.protocol.EtcdError;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.jspecify.annotations.Nullable;

/**
 * Sends a revision that is too large to keep in memory, or that needs fragments, straight from the store. It serves one watch at a
 * time. That watch is unsynced meanwhile, and all other responses of the stream wait. Confined to its stream.
 */
final class LargeRevisionSender {
    private static final class Transfer {
        final Watcher watch;
        final RevisionFragmenter revision;
        boolean measuring;
        /** Whether a response was sent. From then on the revision has to be completed, even if the watch is canceled. */
        boolean started;

        Transfer(Watcher watch, RevisionFragmenter revision) {
            this.watch = watch;
            this.revision = revision;
        }
    }

    private final ActorContext<WatchStream.Command> context;
    private final WatchSource source;
    private final WatchSettings settings;
    private final Watchers watchers;
    private final ResponseQueue outgoing;
    private @Nullable Transfer transfer;

    LargeRevisionSender(
            ActorContext<WatchStream.Command> context,
            WatchSource source,
            WatchSettings settings,
            Watchers watchers,
            ResponseQueue outgoing) {
        this.context = context;
        this.source = source;
        this.settings = settings;
        this.watchers = watchers;
        this.outgoing = outgoing;
    }

    /** Ends a transfer that is complete, starts one for the next watch, and measures its next response once the sink is idle. */
    void advance() {
        if (transfer != null && !transfer.measuring && !outgoing.isBusy() && transfer.revision.isDone()) {
            var watch = transfer.watch;
            endTransfer();
            if (watch.state != Watcher.State.CANCELED) watchers.advance(watch, watch.next + 1, source.revision());
            outgoing.flush();
        }
        // Earlier events of the watch may still be in the queue.
        var waiting = transfer == null && outgoing.isFlushed() ? watchers.unsynced.nextLarge() : null;
        if (waiting != null) {
            outgoing.setPaused(true);
            transfer = new Transfer(waiting, new RevisionFragmenter(source, waiting.spec, waiting.next, settings));
        }
        if (transfer == null || transfer.measuring || outgoing.isBusy()) return;
        transfer.measuring = true;
        context.pipeToSelf(CompletableFuture.supplyAsync(transfer.revision::measure, source.blocking()), Measured::new);
    }

    /** Returns false if the store has lost a revision that is partly sent. The stream must then fail. */
    boolean onMeasured(Measured measured) {
        var active = Objects.requireNonNull(transfer);
        active.measuring = false;
        if (measured.failure() != null) return onUnreadable(active, measured.failure());
        var watch = active.watch;
        var response = measured.response();
        if (watch.state == Watcher.State.CANCELED && !active.started) {
            endTransfer();
        } else if (response != null
                && response.sizeBytes() > settings.response().maxBytes()) {
            endTransfer();
            var header = source.headers().at(watch.cancelRevision(source.revision()));
            outgoing.add(WatchResponses.canceled(header, watch.spec.id(), EtcdError.WATCH_RESPONSE_TOO_LARGE));
            watchers.cancel(watch);
        } else if (response != null) {
            active.started = true;
            outgoing.sendNow(watch, response);
        }
        return true;
    }

    /** If nothing was sent, the watch returns to reading history, where it may turn out to be compacted (spec W-25, W-31). */
    private boolean onUnreadable(Transfer active, Throwable failure) {
        var cause = failure instanceof CompletionException ? failure.getCause() : failure;
        if (!(cause instanceof ReadCompactedException || cause instanceof BackendClosedException))
            throw new IllegalStateException("a revision could not be read", cause);
        if (active.started) return false;
        endTransfer();
        if (active.watch.state != Watcher.State.CANCELED) {
            watchers.unsynced.remove(active.watch);
            watchers.unsynced.add(active.watch);
        }
        return true;
    }

    /** Lets a compaction remove the revision, and the queued responses follow. */
    void endTransfer() {
        if (transfer != null) transfer.revision.close();
        transfer = null;
        outgoing.setPaused(false);
    }
}

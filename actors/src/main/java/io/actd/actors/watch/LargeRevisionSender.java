package io.actd.actors.watch;

import io.actd.actors.watch.WatchStream.Measured;
import io.actd.persistence.backend.BackendClosedException;
import io.actd.persistence.mvcc.read.ReadCompactedException;
import io.actd.protocol.EtcdError;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/**
 * Sends a revision that is too large to keep in memory, or that needs fragments, straight from the store. It serves one
 * watch at a time. That watch is unsynced meanwhile, and all other responses of the stream wait. Confined to its
 * stream.
 */
final class LargeRevisionSender {
    private static final class Transfer {
        final Watcher watch;
        final RevisionFragmenter revision;
        boolean measuring;
        /**
         * Whether a response was sent. From then on the revision has to be completed, even if the watch is canceled.
         */
        boolean started;

        Transfer(Watcher watch, RevisionFragmenter revision) {
            this.watch = watch;
            this.revision = revision;
        }
    }

    private final StreamContext stream;
    private @Nullable Transfer transfer;

    LargeRevisionSender(StreamContext stream) {
        this.stream = stream;
    }

    /**
     * Ends a transfer that is complete, starts one for the next watch, and measures its next response once the sink is
     * idle.
     */
    void advance() {
        if (transfer != null && !transfer.measuring && !stream.outgoing().isBusy() && transfer.revision.isDone()) {
            var watch = transfer.watch;
            endTransfer();
            if (watch.state != Watcher.State.CANCELED) {
                stream.watchers().advance(watch, watch.next + 1, stream.source().revision());
            }
            stream.outgoing().flush();
        }
        // Earlier events of the watch may still be in the queue.
        var waiting = transfer == null && stream.outgoing().isFlushed()
                ? stream.watchers().unsynced.nextLarge()
                : null;
        if (waiting != null) {
            stream.outgoing().setPaused(true);
            transfer = new Transfer(
                    waiting, new RevisionFragmenter(stream.source(), waiting.spec, waiting.next, stream.settings()));
        }
        if (transfer == null || transfer.measuring || stream.outgoing().isBusy()) return;
        transfer.measuring = true;
        stream.actor()
                .pipeToSelf(
                        CompletableFuture.supplyAsync(
                                transfer.revision::measure, stream.source().blocking()),
                        Measured::new);
    }

    /**
     * Continues a transfer with the result of measuring its next response. Returns false if the store has lost a
     * revision that is partly sent. The stream must then fail.
     */
    boolean onMeasured(Measured measured) {
        var active = Objects.requireNonNull(transfer);
        active.measuring = false;
        if (measured.failure() != null) return onUnreadable(active, measured.failure());
        var watch = active.watch;
        var response = measured.response();
        if (watch.state == Watcher.State.CANCELED && !active.started) {
            endTransfer();
        } else if (response != null
                && response.sizeBytes() > stream.settings().response().maxBytes()) {
            endTransfer();
            var header = stream.source()
                    .headers()
                    .at(watch.cancelRevision(stream.source().revision()));
            stream.outgoing().add(WatchResponses.canceled(header, watch.spec.id(), EtcdError.WATCH_RESPONSE_TOO_LARGE));
            stream.watchers().cancel(watch);
        } else if (response != null) {
            active.started = true;
            stream.outgoing().sendNow(watch, response);
        }
        return true;
    }

    /**
     * Handles a revision that the store no longer has, and returns false if a part of it was sent already. If nothing
     * was sent, the watch returns to reading history, where it may turn out to be compacted (spec W-25, W-31).
     */
    private boolean onUnreadable(Transfer active, Throwable failure) {
        var cause = failure instanceof CompletionException ? failure.getCause() : failure;
        if (!(cause instanceof ReadCompactedException || cause instanceof BackendClosedException)) {
            throw new IllegalStateException("a revision could not be read", cause);
        }
        if (active.started) return false;
        endTransfer();
        if (active.watch.state != Watcher.State.CANCELED) {
            stream.watchers().unsynced.remove(active.watch);
            stream.watchers().unsynced.add(active.watch);
        }
        return true;
    }

    /** Lets a compaction remove the revision, and the queued responses follow. */
    void endTransfer() {
        if (transfer != null) transfer.revision.close();
        transfer = null;
        stream.outgoing().setPaused(false);
    }
}

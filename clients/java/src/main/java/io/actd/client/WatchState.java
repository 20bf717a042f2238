package io.actd.client;

import static java.util.Objects.requireNonNull;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * The state of one watch: the next revision to receive, and the changes queued for its listener.
 * {@link WatchMultiplexer} guards all fields.
 *
 * <p>A revision counts as received only when all of its changes have arrived. After a broken stream the watch resumes
 * after the last received revision, so no change is lost or delivered twice.
 */
final class WatchState implements Watch {
    /**
     * If more bytes are queued for a slow listener, the watch is removed from the stream until the listener has caught
     * up.
     */
    static final long LONGEST_QUEUE_BYTES = 16 << 20;

    private static final long CHANGE_BYTES = 200;

    final Keys keys;
    final boolean before;
    final CompletableFuture<Watch> begun = new CompletableFuture<>();
    private final WatchListener listener;
    private final WatchMultiplexer watches;
    private final SerialExecutor callbacks;

    /** The watch's id on the stream; 0 while it is on no stream. */
    long id;
    /** The first revision not yet received. */
    long next;
    /** The newest revision that the store is known to have reached. */
    long reached;
    /** The id of the cluster that serves the watch; 0 if not known. */
    long cluster;
    /**
     * Whether the watch is kept off the stream, because its listener lags or because its start revision or its keys are
     * being read.
     */
    boolean away;

    private boolean full;
    boolean interrupted;
    boolean closed;
    private List<Change> part = new ArrayList<>();

    WatchState(
            WatchMultiplexer watches, Keys keys, long from, boolean before, WatchListener listener, Executor executor) {
        this.watches = watches;
        this.keys = requireNonNull(keys, "keys");
        this.next = from;
        this.before = before;
        this.listener = requireNonNull(listener, "listener");
        this.callbacks = new SerialExecutor(executor, () -> watches.caughtUp(this));
    }

    /**
     * Completes when the server has created the watch. On a timeout, or if the future is cancelled, the watch is
     * closed.
     */
    CompletableFuture<Watch> begunWithin(Duration timeout) {
        var inTime = begun.copy()
                .orTimeout(timeout.toMillis(), TimeUnit.MILLISECONDS)
                .exceptionallyCompose(failure -> CompletableFuture.failedFuture(
                        failure instanceof TimeoutException
                                ? new StoreUnavailableException("no endpoint created the watch in time", "UNAVAILABLE")
                                : failure));
        inTime.whenCompleteAsync(
                (watch, failure) -> {
                    if (failure != null) close();
                },
                Thread::startVirtualThread);
        return inTime;
    }

    /**
     * @param complete false for a fragment, whose last revision may continue in the next response
     */
    void received(List<Change> changes, boolean complete) {
        part.addAll(changes);
        if (part.isEmpty()) return;
        long last = part.getLast().revision();
        int whole = part.size();
        if (!complete) while (whole > 0 && part.get(whole - 1).revision() == last) whole--;
        if (whole == 0) return;
        var told = List.copyOf(part.subList(0, whole));
        part = new ArrayList<>(part.subList(whole, part.size()));
        next = told.getLast().revision() + 1;
        long bytes = 0;
        for (var change : told)
            bytes +=
                    CHANGE_BYTES + change.key().length() + change.item().value().length();
        full = tell(bytes, () -> listener.changed(told)) > LONGEST_QUEUE_BYTES;
        away = full;
    }

    /** Whether the watch is off the stream because its listener lags behind. */
    boolean isFull() {
        return full && away;
    }

    private long tell(long bytes, Runnable event) {
        return callbacks.add(bytes, () -> {
            if (!closed) event.run();
        });
    }

    /** Drops the changes of an incomplete revision: the next stream sends the whole revision. */
    void leftStream() {
        id = 0;
        part.clear();
    }

    void interrupted(String reason) {
        if (interrupted || !begun.isDone()) return;
        interrupted = true;
        tell(0, () -> listener.interrupted(reason));
    }

    void resumed() {
        if (!interrupted) return;
        interrupted = false;
        tell(0, listener::resumed);
    }

    void refreshed(Result.Got copy) {
        next = copy.revision() + 1;
        reached = copy.revision();
        tell(0, () -> listener.refreshed(copy));
    }

    /** Reports the failure: to the caller of {@link Store#watch} if the watch never began, else to the listener. */
    void failed(StoreException cause) {
        if (!begun.completeExceptionally(cause)) tell(0, () -> listener.failed(cause));
    }

    @Override
    public void close() {
        watches.close(this);
    }
}

package io.actd.client;

import static java.util.Objects.requireNonNull;

import io.actd.client.internal.Threads;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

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
    static final long MAX_QUEUED_BYTES = 16 << 20;

    private static final long CHANGE_OVERHEAD_BYTES = 200;

    final Keys keys;
    final WatchOptions options;
    final CompletableFuture<Watch> created = new CompletableFuture<>();
    final WatchListener listener;
    private final WatchMultiplexer watches;
    private final SerialExecutor callbacks;

    /** The watch's id on the stream; 0 while it is on no stream. */
    long id;
    /** The first revision not yet received. */
    long nextRevision;
    /** The newest revision that the store is known to have reached. */
    long highestSeenRevision;
    /** The store's revision when the server created the watch on the stream; -1 until then. */
    long createdAtRevision = -1;
    /** The number of progress requests that were sent on the stream before this watch was. */
    long earlierProgressRequests;
    /** The id of the cluster that serves the watch; 0 if not known. */
    long clusterId;
    /**
     * Whether the watch is kept off the stream, because its listener lags or because its start revision or its keys are
     * being read.
     */
    boolean paused;

    private volatile String lastFailure = "no response";
    private boolean queueFull;
    boolean disconnected;
    boolean closed;
    private List<Change> incompleteChanges = new ArrayList<>();

    WatchState(WatchMultiplexer watches, Keys keys, WatchOptions options, WatchListener listener) {
        this.watches = watches;
        this.keys = requireNonNull(keys, "keys");
        this.nextRevision = options.startRevision();
        this.options = options;
        this.listener = requireNonNull(listener, "listener");
        this.callbacks = new SerialExecutor(Threads::execute, () -> watches.onListenerCaughtUp(this));
    }

    /**
     * Completes when the server has created the watch. On a timeout, or if the future is cancelled, the watch is
     * closed.
     */
    CompletableFuture<Watch> createdWithin(Duration timeout) {
        var inTime = created.copy()
                .orTimeout(timeout.toMillis(), TimeUnit.MILLISECONDS)
                .exceptionallyCompose(failure -> CompletableFuture.failedFuture(
                        failure instanceof TimeoutException
                                ? new StoreUnavailableException(
                                        "no endpoint created the watch in time: " + lastFailure, "UNAVAILABLE")
                                : failure));
        inTime.whenCompleteAsync(
                (watch, failure) -> {
                    if (failure != null) close();
                },
                Threads::execute);
        return inTime;
    }

    /** @param complete false for a fragment, whose last revision may continue in the next response */
    void onChanges(List<Change> changes, boolean complete) {
        incompleteChanges.addAll(changes);
        if (incompleteChanges.isEmpty()) return;
        long last = incompleteChanges.get(incompleteChanges.size() - 1).revision();
        int whole = incompleteChanges.size();
        if (!complete) {
            while (whole > 0 && incompleteChanges.get(whole - 1).revision() == last) whole--;
        }
        if (whole == 0) return;
        var batch = List.copyOf(incompleteChanges.subList(0, whole));
        incompleteChanges = new ArrayList<>(incompleteChanges.subList(whole, incompleteChanges.size()));
        nextRevision = batch.get(batch.size() - 1).revision() + 1;
        long bytes = 0;
        for (var change : batch) bytes += CHANGE_OVERHEAD_BYTES + bytes(change.keyValue()) + bytes(change.previous());
        queueFull = enqueue(bytes, () -> listener.onChange(batch)) > MAX_QUEUED_BYTES;
        paused = queueFull;
    }

    private static long bytes(@Nullable KeyValue keyValue) {
        return keyValue == null
                ? 0
                : (long) keyValue.key().length() + keyValue.value().length();
    }

    /** Notes that the queue is drained. Returns whether the watch was off the stream because it was full. */
    boolean onQueueDrained() {
        boolean wasFull = queueFull;
        queueFull = false;
        return wasFull;
    }

    private long enqueue(long bytes, Runnable event) {
        return callbacks.add(bytes, () -> {
            if (closed) return;
            event.run();
            callbacks.suspendUntil(listener.ready());
        });
    }

    /** Drops the changes of an incomplete revision: the next stream sends the whole revision. */
    void onRemovedFromStream() {
        id = 0;
        createdAtRevision = -1;
        incompleteChanges.clear();
    }

    boolean isConnected() {
        return created.isDone() && !disconnected;
    }

    void disconnected(String reason) {
        lastFailure = reason;
        if (!isConnected()) return;
        disconnected = true;
        enqueue(0, () -> listener.onDisconnected(reason));
    }

    void onReconnected() {
        if (!disconnected) return;
        disconnected = false;
        enqueue(0, listener::onReconnected);
    }

    void onResync(Result.GetResult snapshot) {
        nextRevision = snapshot.revision() + 1;
        highestSeenRevision = snapshot.revision();
        if (options.filter() == WatchOptions.Filter.DELETES) enqueue(0, () -> listener.onDeletesMissed(snapshot));
        else enqueue(0, () -> listener.onResync(snapshot));
    }

    void onProgress(long revision) {
        if (revision + 1 < nextRevision) return; // from a lagging member
        nextRevision = revision + 1;
        highestSeenRevision = Math.max(highestSeenRevision, revision);
        enqueue(0, () -> listener.onProgress(revision));
    }

    /** Reports the failure: to the caller of {@link Store#watch} if the watch never began, else to the listener. */
    void fail(StoreException cause) {
        if (!created.completeExceptionally(cause)) enqueue(0, () -> listener.onError(cause));
    }

    @Override
    public void close() {
        watches.close(this);
    }
}

package io.actd.client;

import static java.util.Objects.requireNonNull;

import io.actd.client.ErrorClassifier.Action;
import io.actd.client.internal.Threads;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Pushback;
import io.actd.protocol.api.ResponseHeader;
import io.actd.protocol.api.WatchCancelRequest;
import io.actd.protocol.api.WatchCreateRequest;
import io.actd.protocol.api.WatchGrpc;
import io.actd.protocol.api.WatchProgressRequest;
import io.actd.protocol.api.WatchRequest;
import io.actd.protocol.api.WatchResponse;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Multiplexes all watches of a client over one gRPC stream. When the stream breaks, or its {@link StreamMonitor} finds
 * that the member has failed, a new one is opened at the next endpoint, and each watch resumes at the first revision
 * that it has not received. All fields are guarded by this; listeners run without the lock.
 */
final class WatchMultiplexer {
    private static final Pushback NO_HINT = new Pushback(0);
    private static final long ALL_WATCHES = -1;

    private final ActiveCalls calls;
    private final StoreCalls rpc;
    private final ScheduledExecutorService timer;

    private final Set<WatchState> all = new LinkedHashSet<>();
    private final Map<Long, WatchState> onStream = new HashMap<>();
    /**
     * IDs of the watches whose create request has no response yet. Responses arrive in this order; a rejection carries
     * no ID.
     */
    private final Queue<Long> pendingCreates = new ArrayDeque<>();

    private @Nullable Stream stream;
    /** Whether a new stream is about to be opened, after a login or a backoff. */
    private boolean opening;

    private long lastId;
    private int failures;
    private boolean closed;

    WatchMultiplexer(ActiveCalls calls, StoreCalls rpc, ScheduledExecutorService timer) {
        this.calls = calls;
        this.rpc = rpc;
        this.timer = timer;
    }

    synchronized WatchState open(Keys keys, WatchOptions options, WatchListener listener) {
        var watcher = new WatchState(this, keys, options, listener);
        if (closed) {
            watcher.created.completeExceptionally(ActiveCalls.closedException());
            return watcher;
        }
        all.add(watcher);
        if (options.startRevision() == 0) createAtCurrentRevision(watcher);
        else create(watcher);
        return watcher;
    }

    /**
     * Reads the current revision first, because a watch without a start revision does not report where it starts (spec
     * W-6).
     */
    private void createAtCurrentRevision(WatchState watcher) {
        watcher.paused = true;
        rpc.get(Op.get(Keys.key(watcher.keys.from())).keysOnly()).whenComplete((result, failure) -> {
            synchronized (this) {
                if (watcher.closed) return;
                if (failure != null) {
                    all.remove(watcher);
                    watcher.created.completeExceptionally(failure);
                    return;
                }
                watcher.nextRevision = result.revision() + 1;
                watcher.highestSeenRevision = result.revision();
                create(watcher);
            }
        });
    }

    /** Creates the watch on the current stream. If there is none, opens one, which then creates all waiting watches. */
    private void create(WatchState watcher) {
        watcher.paused = false;
        if (stream == null) {
            openStream();
            return;
        }
        watcher.id = ++lastId;
        pendingCreates.add(watcher.id);
        onStream.put(watcher.id, watcher);
        var create = WatchCreateRequest.newBuilder()
                .setKey(ProtoConverter.bytes(watcher.keys.from()))
                .setRangeEnd(ProtoConverter.bytes(watcher.keys.end()))
                .setStartRevision(watcher.nextRevision)
                .setPrevKv(watcher.options.previous())
                .setWatchId(watcher.id)
                .setProgressNotify(true)
                .setFragment(true);
        switch (watcher.options.filter()) {
            case ALL -> {}
            case PUTS -> create.addFilters(WatchCreateRequest.FilterType.NODELETE);
            case DELETES -> create.addFilters(WatchCreateRequest.FilterType.NOPUT);
        }
        watcher.earlierProgressRequests = stream.progressRequests;
        stream.send(WatchRequest.newBuilder().setCreateRequest(create).build());
    }

    synchronized void requestProgress() {
        if (stream == null) return;
        stream.progressRequests++;
        stream.send(WatchRequest.newBuilder()
                .setProgressRequest(WatchProgressRequest.getDefaultInstance())
                .build());
    }

    /**
     * Handles the response to a progress request (spec W-23). It says nothing about a watch that the server created
     * after the request, but it can arrive on either side of that watch's create response. It is certain to cover a
     * watch if all earlier requests have had their responses, or if its revision is newer than the watch.
     */
    private void onStreamProgress(Stream from, long revision) {
        from.progressResponses++;
        for (var watcher : onStream.values()) {
            if (watcher.createdAtRevision < 0) continue;
            if (from.progressResponses > watcher.earlierProgressRequests || revision > watcher.createdAtRevision) {
                watcher.onProgress(revision);
            }
        }
    }

    private void openStream() {
        if (opening || closed) return;
        opening = true;
        calls.authToken().current().whenComplete((token, failure) -> onLogin(token, failure));
    }

    private synchronized void onLogin(@Nullable String token, @Nullable Throwable failure) {
        if (closed) return;
        opening = false;
        if (token == null) {
            var cause = Store.unwrap(requireNonNull(failure));
            if (cause instanceof AccessDeniedException denied) failAll(denied);
            else openLater(String.valueOf(cause.getMessage()), NO_HINT);
            return;
        }
        stream = new Stream(calls.endpoints().current(), token);
        stream.start();
        for (var watcher : List.copyOf(all)) {
            if (stream == null) return; // the stream has failed already
            if (watcher.id == 0 && !watcher.paused) create(watcher);
        }
    }

    private void failAll(StoreException cause) {
        for (var watcher : all) watcher.fail(cause);
        all.clear();
    }

    private void openLater(String reason, Pushback pushback) {
        for (var watcher : all) watcher.disconnected(reason);
        if (all.isEmpty() || closed) return;
        opening = true;
        long delayNanos = pushback.delayNanos(failures++, Long.MAX_VALUE, ThreadLocalRandom.current())
                .orElseThrow();
        timer.schedule(this::reopen, delayNanos, TimeUnit.NANOSECONDS);
    }

    private synchronized void reopen() {
        opening = false;
        if (!all.isEmpty()) openStream();
    }

    private synchronized void onResponse(Stream from, WatchResponse message) {
        if (from != stream) return;
        if (message.getWatchId() == ALL_WATCHES && !message.getCreated() && !message.getCanceled()) {
            onStreamProgress(from, message.getHeader().getRevision());
            return;
        }
        Long id = message.getCreated() ? pendingCreates.remove() : Long.valueOf(message.getWatchId());
        var watcher = onStream.get(id);
        if (watcher == null) return;
        long revision = message.getHeader().getRevision();
        if (message.getCanceled()) {
            onStream.remove(watcher.id);
            watcher.onRemovedFromStream();
            onCanceled(watcher, message);
        } else if (message.getCreated()) {
            failures = 0;
            watcher.createdAtRevision = revision;
            onCreated(watcher, message.getHeader());
        } else if (message.getEventsCount() == 0) {
            watcher.onProgress(revision);
        } else {
            watcher.onChanges(
                    message.getEventsList().stream().map(ProtoConverter::change).toList(), !message.getFragment());
            if (watcher.paused) removeFromStream(watcher);
        }
        watcher.highestSeenRevision = Math.max(watcher.highestSeenRevision, revision);
    }

    /**
     * Detects that the store has lost changes which the watch has delivered, because it was restored from a backup or
     * recreated. It then has another cluster ID or a lower revision.
     */
    private void onCreated(WatchState watcher, ResponseHeader header) {
        long previousClusterId = watcher.clusterId;
        watcher.clusterId = header.getClusterId();
        if (previousClusterId != 0 && watcher.clusterId != 0 && watcher.clusterId != previousClusterId) {
            onRollback(watcher);
        } else if (header.getRevision() < watcher.highestSeenRevision) {
            checkForRollback(watcher, watcher.id, watcher.highestSeenRevision);
        } else {
            markCreated(watcher);
        }
    }

    private void markCreated(WatchState watcher) {
        watcher.onReconnected();
        watcher.created.completeAsync(() -> watcher, Threads::execute);
    }

    /**
     * A lagging member also reports a lower revision, so this checks the cluster's revision with a linearizable read.
     */
    private void checkForRollback(WatchState watcher, long id, long reached) {
        rpc.get(Op.get(Keys.key(watcher.keys.from())).keysOnly()).whenComplete((result, failure) -> {
            synchronized (this) {
                if (watcher.id != id) return; // each new stream checks again
                if (failure != null) retryLater(() -> checkForRollback(watcher, id, reached));
                else if (result.revision() < reached) onRollback(watcher);
                else markCreated(watcher);
            }
        });
    }

    private void onRollback(WatchState watcher) {
        removeFromStream(watcher);
        resyncOrFail(watcher, new StoreException("the store was restored from a backup or recreated", "DATA_LOSS"));
    }

    private void resyncOrFail(WatchState watcher, StoreException cause) {
        if (watcher.listener.acceptsResync()) {
            resync(watcher);
        } else {
            all.remove(watcher);
            watcher.fail(cause);
        }
    }

    private void retryLater(Runnable work) {
        if (!closed) timer.schedule(work, calls.settings().hedgeDelay().toMillis(), TimeUnit.MILLISECONDS);
    }

    private void onCanceled(WatchState watcher, WatchResponse message) {
        String reason = ErrorClassifier.stripGoPrefix(message.getCancelReason());
        boolean login = ErrorClassifier.classify(Status.UNKNOWN.withDescription(reason)) == Action.LOGIN;
        boolean denied = reason.contains("permission denied");
        // A running watch is also denied if authentication was enabled or a password set, which a new login may mend.
        boolean loginMayHelp = login || (denied && !message.getCreated());
        if (message.getCompactRevision() != 0) {
            resyncOrFail(
                    watcher,
                    new CompactedException(EtcdError.COMPACTED.text(), "OUT_OF_RANGE", message.getCompactRevision()));
        } else if (loginMayHelp && waitsForAnotherToken(watcher)) {
            if (stream != null) stream.restart();
        } else {
            all.remove(watcher);
            watcher.fail(
                    login || denied
                            ? new AccessDeniedException(reason, "PERMISSION_DENIED")
                            : new StoreException(
                                    reason.isEmpty() ? "the server canceled the watch" : reason, "CANCELLED"));
        }
    }

    /** A watch that has run waits until its token file is renewed. A new watch fails at once, as a call does. */
    private boolean waitsForAnotherToken(WatchState watcher) {
        if (watcher.created.isDone() || stream == null) return calls.authToken().isEnabled();
        return calls.authToken().canReplace(stream.token);
    }

    /**
     * Resynchronizes a watch whose missing changes are unavailable: reads all watched keys and passes them to the
     * listener.
     */
    private void resync(WatchState watcher) {
        watcher.paused = true;
        rpc.getAll(watcher.keys).whenComplete((snapshot, failure) -> {
            synchronized (this) {
                if (watcher.closed) return;
                if (snapshot != null) {
                    watcher.onResync(snapshot);
                    watcher.created.completeAsync(() -> watcher, Threads::execute);
                    create(watcher);
                } else {
                    retryLater(() -> resync(watcher));
                }
            }
        });
    }

    private void removeFromStream(WatchState watcher) {
        if (watcher.id == 0) return;
        onStream.remove(watcher.id);
        if (stream != null) {
            var cancel = WatchCancelRequest.newBuilder().setWatchId(watcher.id);
            stream.send(WatchRequest.newBuilder().setCancelRequest(cancel).build());
        }
        watcher.onRemovedFromStream();
    }

    /** Called when the listener's queue is drained. Recreates the watch if it was paused for backpressure. */
    synchronized void onListenerCaughtUp(WatchState watcher) {
        if (watcher.onQueueDrained() && !watcher.closed) create(watcher);
    }

    synchronized void close(WatchState watcher) {
        watcher.closed = true;
        all.remove(watcher);
        removeFromStream(watcher);
        var idle = stream;
        if (all.isEmpty() && idle != null) {
            stream = null;
            onStream.clear();
            pendingCreates.clear();
            idle.abort("nothing is watched");
        }
    }

    private synchronized void onStreamClosed(Stream closedStream, Status status, Metadata trailers) {
        if (closedStream != stream) return;
        stream = null;
        for (var watcher : onStream.values()) watcher.onRemovedFromStream();
        onStream.clear();
        pendingCreates.clear();
        if (closed) return;
        if (ErrorClassifier.classify(status) == Action.LOGIN) calls.authToken().invalidate(closedStream.token);
        else calls.endpoints().failOver(closedStream.endpoint);
        if (status.getCode() == Status.Code.PERMISSION_DENIED) {
            failAll((AccessDeniedException) ErrorClassifier.toException(status));
        }
        var endpoint = closedStream.endpoint;
        boolean connected = closedStream.responded || status.getCause() == null;
        openLater(
                endpoint.url + ": " + (connected ? ErrorClassifier.text(status) : endpoint.connectionFailure(status)),
                Pushback.of(status, trailers).orElse(NO_HINT));
    }

    synchronized void close() {
        closed = true;
        for (var watcher : all) {
            watcher.closed = true;
            if (!watcher.created.completeExceptionally(ActiveCalls.closedException())) {
                Threads.execute(watcher.listener::onClientClosed);
            }
        }
        all.clear();
        if (stream != null) stream.abort("closed");
    }

    /** One Watch RPC. */
    private final class Stream extends ClientCall.Listener<WatchResponse> implements StreamMonitor.Listener {
        final Endpoint endpoint;
        final String token;
        final ClientCall<WatchRequest, WatchResponse> call;
        private final StreamMonitor monitor;
        long progressRequests;
        long progressResponses;
        /** The watches that count as disconnected only because the member is silent. */
        private List<WatchState> suspended = List.of();

        private boolean responded;
        private boolean finished;

        Stream(Endpoint endpoint, String token) {
            this.endpoint = endpoint;
            this.token = token;
            this.monitor = new StreamMonitor(endpoint, calls, timer, this);
            this.call = endpoint.channel.newCall(
                    WatchGrpc.getWatchMethod(), CallOptions.DEFAULT.withStreamTracerFactory(monitor));
        }

        void start() {
            endpoint.reconnectIfFailed();
            monitor.start();
            call.start(this, Call.headers(token, true));
            call.request(1);
            long timeoutMillis = 2 * calls.settings().hedgeDelay().toMillis();
            timer.schedule(this::abortIfUnresponsive, timeoutMillis, TimeUnit.MILLISECONDS);
        }

        /** Cancels the stream if the member accepted the connection but never responded. */
        private void abortIfUnresponsive() {
            synchronized (WatchMultiplexer.this) {
                if (!responded && !finished && !calls.endpoints().isSingle()) abort("no response");
            }
        }

        @Override
        public void onMemberFailed() {
            synchronized (WatchMultiplexer.this) {
                abort("no response");
            }
        }

        @Override
        public void onSilent() {
            synchronized (WatchMultiplexer.this) {
                if (stream != this) return;
                suspended = all.stream().filter(WatchState::isConnected).toList();
                for (var watcher : suspended) watcher.disconnected(endpoint.url + ": no response");
            }
        }

        @Override
        public void onResponsive() {
            synchronized (WatchMultiplexer.this) {
                if (stream != this) return;
                for (var watcher : suspended) {
                    if (all.contains(watcher)) watcher.onReconnected();
                }
                suspended = List.of();
            }
        }

        void send(WatchRequest request) {
            if (!finished) call.sendMessage(request);
        }

        /** Cancels the stream; gRPC then calls {@link #onClose}. */
        void abort(String reason) {
            if (finished) return;
            finished = true;
            monitor.stop();
            call.cancel(reason, null);
        }

        /** Cancels the stream, so that a new one is opened with a new token. */
        void restart() {
            calls.authToken().invalidate(token);
            abort("a new token is needed");
        }

        @Override
        public void onMessage(WatchResponse message) {
            responded = true;
            onResponse(this, message);
            call.request(1);
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            finished = true;
            monitor.stop();
            onStreamClosed(this, status, trailers);
        }
    }
}

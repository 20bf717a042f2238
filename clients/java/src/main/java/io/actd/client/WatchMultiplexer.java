package io.actd.client;

import io.actd.client.ErrorClassifier.Next;
import io.actd.protocol.api.ResponseHeader;
import io.actd.protocol.api.WatchCancelRequest;
import io.actd.protocol.api.WatchCreateRequest;
import io.actd.protocol.api.WatchGrpc;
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
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Multiplexes all watches of a client over one gRPC stream. When the stream breaks, a new one is opened at the next
 * endpoint, and each watch resumes at the first revision that it has not received. All fields are guarded by this;
 * listeners run without the lock.
 */
final class WatchMultiplexer {
    private static final long FIRST_PAUSE_MILLIS = 20;
    private static final int LONGEST_PAUSE = 6;

    private final ActiveCalls calls;
    private final RpcClient requests;
    private final ScheduledExecutorService timer;
    private final Executor executor;

    private final Set<WatchState> all = new LinkedHashSet<>();
    private final Map<Long, WatchState> onStream = new HashMap<>();
    /**
     * IDs of the watches whose create request has no response yet. Responses arrive in this order; a rejection carries
     * no ID.
     */
    private final Queue<Long> asked = new ArrayDeque<>();

    private @Nullable Stream stream;
    /** Whether a new stream is about to be opened, after a login or a backoff. */
    private boolean opening;

    private long lastId;
    private int failures;
    private boolean closed;

    WatchMultiplexer(ActiveCalls calls, RpcClient requests, ScheduledExecutorService timer, Executor executor) {
        this.calls = calls;
        this.requests = requests;
        this.timer = timer;
        this.executor = executor;
    }

    synchronized WatchState open(Keys keys, long from, boolean before, WatchListener listener) {
        var watcher = new WatchState(this, keys, from, before, listener, executor);
        if (closed) {
            watcher.begun.completeExceptionally(ActiveCalls.closedException());
            return watcher;
        }
        all.add(watcher);
        if (from == 0) beginNow(watcher);
        else create(watcher);
        return watcher;
    }

    /**
     * Reads the current revision first, because a watch without a start revision does not report where it starts (spec
     * W-6).
     */
    private void beginNow(WatchState watcher) {
        watcher.away = true;
        requests.get(Op.get(Keys.key(watcher.keys.from())).keysOnly()).whenComplete((got, failure) -> {
            synchronized (this) {
                if (watcher.closed) return;
                if (failure != null) {
                    all.remove(watcher);
                    watcher.begun.completeExceptionally(failure);
                    return;
                }
                watcher.next = got.revision() + 1;
                watcher.reached = got.revision();
                create(watcher);
            }
        });
    }

    /** Creates the watch on the current stream. If there is none, opens one, which then creates all waiting watches. */
    private void create(WatchState watcher) {
        watcher.away = false;
        if (stream == null) {
            openStream();
            return;
        }
        watcher.id = ++lastId;
        asked.add(watcher.id);
        onStream.put(watcher.id, watcher);
        var create = WatchCreateRequest.newBuilder()
                .setKey(ProtoConverter.bytes(watcher.keys.from()))
                .setRangeEnd(ProtoConverter.bytes(watcher.keys.end()))
                .setStartRevision(watcher.next)
                .setPrevKv(watcher.before)
                .setWatchId(watcher.id)
                .setProgressNotify(true)
                .setFragment(true);
        stream.send(WatchRequest.newBuilder().setCreateRequest(create).build());
    }

    private void openStream() {
        if (opening || closed) return;
        opening = true;
        calls.tokens().current().whenComplete((token, failure) -> opened(token, failure));
    }

    private synchronized void opened(@Nullable String token, @Nullable Throwable failure) {
        if (closed) return;
        if (token == null) {
            opening = false;
            var cause = failure instanceof CompletionException e && e.getCause() != null ? e.getCause() : failure;
            if (cause instanceof AccessDeniedException denied) failAll(denied);
            else openLater(String.valueOf(cause == null ? "no token" : cause.getMessage()));
            return;
        }
        opening = false;
        stream = new Stream(calls.endpoints().current(), token);
        stream.start();
        for (var watcher : List.copyOf(all)) {
            if (stream == null) return; // the stream has failed already
            if (watcher.id == 0 && !watcher.away) create(watcher);
        }
    }

    private void failAll(StoreException cause) {
        for (var watcher : all) watcher.failed(cause);
        all.clear();
    }

    private void openLater(String reason) {
        for (var watcher : all) watcher.interrupted(reason);
        if (all.isEmpty() || closed) return;
        opening = true;
        long pause = FIRST_PAUSE_MILLIS << Math.min(failures++, LONGEST_PAUSE);
        timer.schedule(this::reopen, pause, TimeUnit.MILLISECONDS);
    }

    private synchronized void reopen() {
        opening = false;
        if (!all.isEmpty()) openStream();
    }

    private synchronized void received(Stream from, WatchResponse message) {
        if (from != stream) return;
        Long id = message.getCreated() ? asked.remove() : Long.valueOf(message.getWatchId());
        var watcher = onStream.get(id);
        if (watcher == null) return;
        long revision = message.getHeader().getRevision();
        if (message.getCanceled()) {
            onStream.remove(watcher.id);
            watcher.leftStream();
            canceled(watcher, message);
        } else if (message.getCreated()) {
            failures = 0;
            created(watcher, message.getHeader());
        } else if (message.getEventsCount() == 0) {
            watcher.next = Math.max(watcher.next, revision + 1); // a progress notification
        } else {
            watcher.received(
                    message.getEventsList().stream().map(ProtoConverter::change).toList(), !message.getFragment());
            if (watcher.away) leave(watcher);
        }
        watcher.reached = Math.max(watcher.reached, revision);
    }

    /**
     * Detects that the store has lost changes which the watch has delivered, because it was restored from a backup or
     * recreated. It then has another cluster ID or a lower revision.
     */
    private void created(WatchState watcher, ResponseHeader header) {
        long before = watcher.cluster;
        watcher.cluster = header.getClusterId();
        if (before != 0 && watcher.cluster != 0 && watcher.cluster != before) {
            leave(watcher);
            refresh(watcher);
        } else if (header.getRevision() < watcher.reached) {
            compare(watcher, watcher.id, watcher.reached);
        } else {
            begun(watcher);
        }
    }

    private void begun(WatchState watcher) {
        watcher.resumed();
        watcher.begun.completeAsync(() -> watcher, executor);
    }

    /**
     * A lagging member also reports a lower revision, so this checks the cluster's revision with a linearizable read.
     */
    private void compare(WatchState watcher, long id, long reached) {
        requests.get(Op.get(Keys.key(watcher.keys.from())).keysOnly()).whenComplete((got, failure) -> {
            synchronized (this) {
                if (watcher.id != id) return; // each new stream checks again
                if (failure != null) {
                    later(() -> compare(watcher, id, reached));
                } else if (got.revision() < reached) {
                    leave(watcher);
                    refresh(watcher);
                } else {
                    begun(watcher);
                }
            }
        });
    }

    private void later(Runnable work) {
        if (!closed) timer.schedule(work, calls.settings().patience().toMillis(), TimeUnit.MILLISECONDS);
    }

    private void canceled(WatchState watcher, WatchResponse message) {
        String reason = ErrorClassifier.plain(message.getCancelReason());
        boolean login = ErrorClassifier.next(Status.UNKNOWN.withDescription(reason)) == Next.LOGIN;
        if (message.getCompactRevision() != 0) {
            refresh(watcher);
        } else if (login && calls.tokens().areUsed()) {
            if (stream != null) stream.restart();
        } else {
            all.remove(watcher);
            watcher.failed(
                    login || reason.contains("permission denied")
                            ? new AccessDeniedException(reason, "PERMISSION_DENIED")
                            : new StoreException(reason.isEmpty() ? "the server canceled the watch" : reason, "CANCELLED"));
        }
    }

    /**
     * Resynchronizes a watch whose missing changes are unavailable: reads all watched keys and passes them to the
     * listener.
     */
    private void refresh(WatchState watcher) {
        watcher.away = true;
        requests.copy(watcher.keys).whenComplete((copy, failure) -> {
            synchronized (this) {
                if (watcher.closed) return;
                if (copy != null) {
                    watcher.refreshed(copy);
                    watcher.begun.completeAsync(() -> watcher, executor);
                    create(watcher);
                } else {
                    later(() -> refresh(watcher));
                }
            }
        });
    }

    private void leave(WatchState watcher) {
        if (watcher.id == 0) return;
        onStream.remove(watcher.id);
        if (stream != null) {
            var cancel = WatchCancelRequest.newBuilder().setWatchId(watcher.id);
            stream.send(WatchRequest.newBuilder().setCancelRequest(cancel).build());
        }
        watcher.leftStream();
    }

    /** Called when the listener's queue is drained. Recreates the watch if it was paused for backpressure. */
    synchronized void caughtUp(WatchState watcher) {
        if (watcher.isFull() && !watcher.closed) create(watcher);
    }

    synchronized void close(WatchState watcher) {
        watcher.closed = true;
        all.remove(watcher);
        leave(watcher);
        var idle = stream;
        if (all.isEmpty() && idle != null) {
            stream = null;
            onStream.clear();
            asked.clear();
            idle.abort("nothing is watched");
        }
    }

    private synchronized void broken(Stream broken, Status status) {
        if (broken != stream) return;
        stream = null;
        for (var watcher : onStream.values()) watcher.leftStream();
        onStream.clear();
        asked.clear();
        if (closed) return;
        if (ErrorClassifier.next(status) == Next.LOGIN) calls.tokens().expired(broken.token);
        else calls.endpoints().avoid(broken.endpoint);
        if (status.getCode() == Status.Code.PERMISSION_DENIED)
            failAll((AccessDeniedException) ErrorClassifier.exception(status));
        openLater(broken.endpoint.url + ": " + ErrorClassifier.text(status));
    }

    synchronized void close() {
        closed = true;
        for (var watcher : all) {
            watcher.closed = true;
            watcher.begun.completeExceptionally(ActiveCalls.closedException());
        }
        all.clear();
        if (stream != null) stream.abort("closed");
    }

    /** One Watch RPC. */
    private final class Stream extends ClientCall.Listener<WatchResponse> {
        final Endpoint endpoint;
        final String token;
        final ClientCall<WatchRequest, WatchResponse> call;
        private boolean heard;
        private boolean over;

        Stream(Endpoint endpoint, String token) {
            this.endpoint = endpoint;
            this.token = token;
            this.call = endpoint.channel.newCall(WatchGrpc.getWatchMethod(), CallOptions.DEFAULT);
        }

        void start() {
            endpoint.wake();
            call.start(this, Call.headers(token, true));
            call.request(1);
            long patience = 2 * calls.settings().patience().toMillis();
            timer.schedule(this::giveUpIfMute, patience, TimeUnit.MILLISECONDS);
        }

        /** Cancels the stream if the member accepted the connection but never responded. */
        private void giveUpIfMute() {
            synchronized (WatchMultiplexer.this) {
                if (!heard && !over && !calls.endpoints().isOne()) abort("no response");
            }
        }

        void send(WatchRequest request) {
            if (!over) call.sendMessage(request);
        }

        /** Cancels the stream; gRPC then calls {@link #onClose}. */
        void abort(String reason) {
            if (over) return;
            over = true;
            call.cancel(reason, null);
        }

        /** Cancels the stream, so that a new one is opened with a new token. */
        void restart() {
            calls.tokens().expired(token);
            abort("a new token is needed");
        }

        @Override
        public void onMessage(WatchResponse message) {
            heard = true;
            received(this, message);
            call.request(1);
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            over = true;
            broken(this, status);
        }
    }
}

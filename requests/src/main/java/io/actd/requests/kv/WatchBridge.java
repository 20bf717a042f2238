package io.actd.requests.kv;

import io.actd.actors.dispatch.EventLoop;
import io.actd.actors.member.MemberApi;
import io.actd.actors.watch.DeferredWatchResponse;
import io.actd.actors.watch.OutgoingResponse;
import io.actd.actors.watch.WatchHub;
import io.actd.actors.watch.WatchResponseSink;
import io.actd.actors.watch.WatchStream;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.protocol.EtcdError;
import io.actd.protocol.RequestException;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.WatchCreateRequest;
import io.actd.protocol.api.WatchRequest;
import io.actd.requests.Call;
import io.actd.requests.ClientType;
import io.actd.requests.Limit;
import io.actd.requests.ResponseBody;
import io.actd.requests.RpcException;
import io.actd.requests.StreamHandler;
import io.actd.requests.StreamTransport;
import io.actd.requests.scheduler.Client;
import io.actd.statemachine.operation.Operation;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.apache.pekko.actor.typed.ActorRef;
import org.jspecify.annotations.Nullable;

/**
 * Connects one Watch RPC to its {@link WatchStream}. It passes the client's requests to that actor. The actor writes
 * its responses itself, one batch at a time, and so learns how fast the client reads (spec W-32).
 *
 * <p>The stream and each of its watches are charged to the caller's memory. A watch is charged from the arrival of its
 * request until it is cancelled.
 *
 * <p>The client's half-close does not close the stream (spec W-34). However the RPC terminates, the actor receives
 * {@link WatchStream.Closed} once, even if it is created only afterwards.
 */
final class WatchBridge extends StreamHandler<WatchRequest> implements WatchResponseSink {
    private static final int MAX_UNACKNOWLEDGED = 16;

    /** Heap of an idle stream: its actor, its call, and its queued cancel and progress requests. */
    private static final long STREAM_BYTES = 16 << 10;

    /** Heap of a watch in its stream and in the hub, without its keys. */
    private static final long WATCH_BYTES = 640;

    /** A larger batch is encoded on a pool, because the actor may run on an event loop. */
    private static final int MAX_ENCODED_BY_ACTOR_BYTES = 64 << 10;

    private final Executor pool;
    private final Client client;
    private final boolean resumable;
    private final MemoryBudgets.Reservation memory;
    private final CompletableFuture<ActorRef<WatchStream.Command>> opened = new CompletableFuture<>();
    private int unacknowledged;

    /** True while a request waits until this member can validate the caller's token. */
    private boolean authenticating;

    /**
     * Creates the handler of one watch stream.
     *
     * @param resumable true if the responses go to a client, and false if a part of this member consumes them
     */
    WatchBridge(Call call, StreamTransport<WatchRequest> transport, boolean resumable) {
        super(call, transport);
        this.pool = call.processor().system().dispatchers().lookup(MemberApi.CLIENT_DISPATCHER);
        this.resumable = resumable;
        this.client = call.client();
        this.memory = call.reserve(MemoryBudgets.Budget.LONG_LIVED, Limit.WATCHES);
    }

    /**
     * Returns the memory to reserve for a watch. The keys count twice: the hub keeps those of the first watch on a
     * range for as long as the range has any watch.
     */
    private static long watchBytes(int keyBytes) {
        return WATCH_BYTES + 2L * keyBytes;
    }

    /** Returns the same request without repeated filters, which could make it as large as a message may be. */
    private static WatchRequest trimmed(WatchRequest request) {
        var filters = request.getCreateRequest().getFiltersList();
        if (filters.isEmpty()) return request;
        var known = EnumSet.copyOf(filters);
        known.remove(WatchCreateRequest.FilterType.UNRECOGNIZED);
        var trimmed = request.toBuilder();
        trimmed.getCreateRequestBuilder().clearFilters().addAllFilters(known);
        return trimmed.build();
    }

    @Override
    protected void onStart() {
        if (!memory.tryAdd(STREAM_BYTES)) throw new RpcException(EtcdError.TOO_MANY_WATCHES);
        after(opened, stream -> requestMore());
        if (resumable) {
            call.drainBeforeFailure(
                    (onlyIfResumable, end) -> tell(new WatchStream.Drain(onlyIfResumable, () -> pool.execute(end))));
        }
        call.member().watchHub().tell(new WatchHub.Open(this, opened));
    }

    @Override
    protected void onRequest(WatchRequest untrimmed) {
        var received = trimmed(untrimmed);
        var create = received.getCreateRequest();
        boolean overLimit = received.hasCreateRequest()
                && !memory.tryAdd(
                        watchBytes(create.getKey().size() + create.getRangeEnd().size()));
        var request = new WatchStream.Request(
                overLimit ? WatchRequest.getDefaultInstance() : received, overLimit, () -> execute(this::accepted));
        authenticating = true;
        after(call.awaitToken(), known -> deliver(request));
    }

    private void deliver(WatchStream.Request request) {
        authenticating = false;
        unacknowledged++;
        tell(request);
        requestMore();
    }

    private void accepted() {
        unacknowledged--;
        requestMore();
    }

    private void requestMore() {
        if (!authenticating && unacknowledged < MAX_UNACKNOWLEDGED) readNext();
    }

    @Override
    protected void onHalfClose() {
        // spec W-34
    }

    @Override
    protected void onStop() {
        memory.close();
        tell(new WatchStream.Closed());
    }

    /** Sends a command to the stream actor as soon as it exists. Thread-safe. */
    private void tell(WatchStream.Command command) {
        opened.thenAccept(stream -> stream.tell(command));
    }

    // From the stream actor's thread.

    @Override
    public void send(List<OutgoingResponse> responses) {
        var bodies = new ArrayList<ResponseBody>(responses.size());
        long bytes = 0;
        for (var response : responses) {
            bytes += response.sizeBytes();
            bodies.add(
                    switch (response) {
                        case OutgoingResponse.InMemory inMemory -> new EventsBody(inMemory);
                        case DeferredWatchResponse deferred -> new StoredEvents(deferred, call);
                    });
        }
        var sent = bytes <= MAX_ENCODED_BY_ACTOR_BYTES
                ? transport.write(bodies)
                : CompletableFuture.completedFuture(bodies).thenComposeAsync(transport::write, pool);
        sent.whenComplete((written, failure) -> {
            if (failure == null) tell(new WatchStream.Delivered());
            else execute(() -> end(failure));
        });
    }

    @Override
    public Object client() {
        return client;
    }

    @Override
    public boolean resumesFromCreation() {
        return call.caller().type() == ClientType.ETCD_GO;
    }

    @Override
    public void onReleased(int keyBytes) {
        memory.tryAdd(-watchBytes(keyBytes));
    }

    @Override
    public @Nullable EtcdError authorize(RangeRequest range) {
        try {
            call.authorize(WatchKeys.of(
                    WatchCreateRequest.newBuilder().setKey(range.getKey()).setRangeEnd(range.getRangeEnd())));
            return null;
        } catch (RequestException denied) {
            return denied.error();
        }
    }

    @Override
    public Object authVersion() {
        return call.member().state().auth();
    }

    @Override
    public boolean isStillPermitted(KeyRange range) {
        return call.isStillPermitted(
                WatchKeys.of(WatchCreateRequest.newBuilder().setKey(range.key()).setRangeEnd(range.end())));
    }

    @Override
    public @Nullable RequestException admit(int watches) {
        try {
            call.observers().onWatchCount(watches);
            return null;
        } catch (RequestException rejected) {
            return rejected;
        }
    }

    @Override
    public void onCanceled(int watches) {
        call.observers().onWatchCount(watches);
    }

    @Override
    public void fail(EtcdError error) {
        execute(() -> end(new RpcException(error)));
    }

    @Override
    public Optional<Executor> executor() {
        return Optional.of(call.executor(Operation.Work.CHUNK));
    }

    @Override
    public @Nullable EventLoop eventLoop() {
        return call.caller().origin().eventLoop();
    }
}

package io.actd.grpc.transport;

import io.actd.grpc.call.Exchanges;
import io.actd.grpc.gateway.JsonWriter;
import io.actd.grpc.rpc.GrpcRequest;
import io.actd.grpc.rpc.GrpcResponses;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.requests.Caller;
import io.actd.requests.ClientType;
import io.actd.requests.GrpcStatus;
import io.actd.requests.Limit;
import io.actd.requests.RpcException;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelFuture;
import io.netty.handler.codec.DateFormatter;
import java.util.Date;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.Done;
import org.apache.pekko.http.javadsl.model.ContentTypes;
import org.apache.pekko.http.javadsl.model.HttpHeader;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.jspecify.annotations.Nullable;
import scala.Tuple2;

/**
 * One request and its response, in any protocol. It passes the request to the handler once the {@link Admission} has
 * found memory for it, and the handler's response to the {@link ResponseSender}. A subclass writes the frames of its
 * protocol. Confined to the event loop.
 */
abstract class Exchange {
    /** Longer header values are truncated: they can only be echoes of the request. */
    private static final int MAX_VALUE_CHARS = 4096;

    /** The heap of the stream that reads a request or writes a response. */
    private static final int STREAM_BYTES = 6 << 10;

    /** Larger requests are not decoded on the event loop. */
    private static final int MAX_DECODED_ON_LOOP_BYTES = 64 << 10;

    final ClientConnection connection;
    final RequestBody body;

    final ResponseSender sender;
    final Caller.Lifetime lifetime = new Caller.Lifetime(
            new CompletableFuture<>(), new CompletableFuture<>(), new CompletableFuture<>(), this::onRefused);

    /** Null once the handler has the request. */
    private @Nullable Admission admission;

    /** For metadata, request bytes that the handler has not read, and response bytes that the client has not read. */
    private MemoryBudgets.Share memory;

    private boolean headersOnly;

    private boolean renewsLeases;
    /** Whether the handler has yet to respond. */
    private boolean pending;

    /** Charged to the connection's memory for the request's metadata and stream. */
    private int headBytes;

    private boolean streaming;

    /** Whether the handler has a request that is known to change nothing. */
    private boolean readOnly;

    Exchange(ClientConnection connection) {
        this.connection = connection;
        this.memory = connection.memory;
        this.body = new RequestBody(this, connection);
        this.sender = new ResponseSender(this, connection);
    }

    /**
     * Writes the status and the headers of the response.
     *
     * @param last whether the response has no body
     */
    abstract ChannelFuture writeHeaders(HttpResponse response, boolean last);

    /**
     * Writes a part of the response's body.
     *
     * @param remainingBytes see {@link io.actd.requests.ResponseSink#write}
     */
    abstract ChannelFuture writeData(ByteBuf bytes, long remainingBytes);

    abstract ChannelFuture writeEnd(List<Tuple2<String, String>> trailers);

    /** Lets the client send more, because the handler has read or discarded this many bytes of the request. */
    abstract void onConsumed(int bytes);

    /**
     * Ends the exchange if nothing is left to read or write. Called when the response is written, the request is
     * complete, or the handler stops reading it.
     */
    abstract void closeIfDone();

    /** Notifies the client that the exchange has failed, and closes it. */
    abstract void reset();

    /** Closes an exchange that has no response yet, in a way that lets the client repeat its request elsewhere. */
    void refuse() {
        reset();
    }

    /** Changes the number of requests on which the handler works. The exchange may be closed already. */
    void addUnhandled(int change) {}

    /** Changes the number of requests whose clients should send nothing, because their bodies have no memory yet. */
    void addWaitingBodies(int change) {}

    /** Lets the client send this many bytes at once, and then as many as are consumed. */
    void allow(int bytes) {}

    /** Returns how long a request that is being read has waited in the TCP connection, as far as that is known. */
    long unreadNanos() {
        return 0;
    }

    /** Returns a request with the protocol and the attributes of this one. */
    HttpRequest template() {
        return connection.template();
    }

    final MemoryBudgets.Share memory() {
        return memory;
    }

    final boolean isClosed() {
        return lifetime.closed().isDone();
    }

    /** Returns whether the request has yet to reach the handler. */
    final boolean isNew() {
        return admission != null;
    }

    final boolean isUnary() {
        return admission != null && admission.isUnary();
    }

    final boolean isUnaryGrpc() {
        return admission != null && admission.isUnary() && admission.head.isGrpc();
    }

    /**
     * Begins the admission of a request. Refuses it if the port does not serve it yet, and rejects it if there is no
     * memory for the metadata. Returns false in both cases.
     */
    final boolean open(RequestHead request) {
        if (!connection.port.endpoint.gate().admits(request)) {
            refuse();
            return false;
        }
        var opened = new Admission(this, request);
        var client = opened.sender.memory();
        var budget = MemoryBudgets.Budget.CONNECTIONS;
        chargeTo(opened.route.isClientStreaming() ? client.forStream(budget) : client.of(budget));
        headersOnly = request.isHead();
        if (!tryHold(request.sizeBytes())) {
            opened.recordUnserved(true);
            // etcd's clients open a refused watch or keep-alive stream again, whereas the error would end it for good.
            if (request.isGrpc() && opened.route.isClientStreaming()) refuse();
            else rejectUnopened(request.isGrpc());
            return false;
        }
        admission = opened;
        renewsLeases = opened.sender.privileged() && opened.route.isClientStreaming();
        if (renewsLeases) connection.keepAliveStreams++;
        return true;
    }

    /** Chooses the memory of an exchange that holds none yet. */
    final void chargeTo(MemoryBudgets.Share share) {
        memory = share;
        body.chargeTo(share);
    }

    /** Rejects a request for which there is no memory, and which has no {@link Admission}. */
    void rejectUnopened(boolean grpc) {
        respondOverloaded(grpc, RpcException.noMemory());
    }

    /** Ends the call with an error because there is no memory for its body. The connection stays usable. */
    final void failForMemory() {
        connection.reportExceeded(Limit.MEMORY);
        fail(RpcException.noMemory());
    }

    /** Passes the request to the handler as soon as it is admitted. May be repeated. */
    final void dispatch() {
        if (admission != null) admission.advance();
    }

    /** Ends the admission. The handler finds the failure in the body, and responds in its own format. */
    final void fail(Throwable cause) {
        body.fail(cause);
        handle();
    }

    /** Ends the admission, and passes the request to the handler. */
    final void handle() {
        var admitted = admission;
        if (admitted == null) return;
        boolean hasMemory = !body.isDiscarding() && admitted.handOverMemory(lifetime);
        endAdmission();
        if (!body.isComplete()) allow(0);
        // The handler would need a stream to read the failure of a body, which is too expensive during an overload.
        var rejection = admitted.head.isGrpc() && admitted.isUnary() ? body.rejection() : null;
        if (rejection != null || ((!body.isComplete() || body.isDiscarding()) && !tryReserveStreamMemory())) {
            respondUnserved(admitted, rejection != null ? rejection : RpcException.noMemory());
            return;
        }
        // The call of a stream starts without its body, and records the failure itself.
        if (body.rejection() != null && admitted.isUnary()) admitted.recordUnserved(true);
        readOnly = admitted.route.method() != null ? !admitted.route.mayWrite() : admitted.head.isGet();
        callHandler(admitted, hasMemory && body.receivedBytes() > MAX_DECODED_ON_LOOP_BYTES);
    }

    /** Responds with an error, without calling the handler. */
    private void respondUnserved(Admission admitted, RpcException reason) {
        lifetime.releaseAdmitted();
        admitted.recordUnserved(true);
        respondOverloaded(admitted.head.isGrpc(), reason);
    }

    /** Discards the request, and responds with a gRPC status, or else with 429 and the error in JSON. */
    final void respondOverloaded(boolean grpc, RpcException reason) {
        body.discard();
        var status = reason.status();
        if (grpc) {
            respondWithStatus(status);
            return;
        }
        var response = GrpcResponses.failed(status)
                .withStatus(429)
                .withEntity(ContentTypes.APPLICATION_JSON, JsonWriter.status(status));
        respond(Exchanges.withRetryHint(response, status));
    }

    /** Sends a gRPC response that has only trailers. */
    void respondWithStatus(GrpcStatus status) {
        respond(GrpcResponses.failed(status));
    }

    /** Calls the handler, and sends its response. A large request is decoded outside the event loop. */
    private void callHandler(Admission admitted, boolean large) {
        var origin = connection.origin(admitted.sender, lifetime.afterQueuing(admitted.queuedNanos()));
        try {
            var handler = admitted.head.isGrpc() ? grpcCall(admitted, origin) : httpCall(admitted, origin);
            var response = large
                    ? CompletableFuture.supplyAsync(handler, connection.port.decoder)
                            .thenCompose(Function.identity())
                    : handler.get().toCompletableFuture();
            if (response.isDone()) {
                lifetime.releaseAdmitted();
                respond(response.join());
            } else {
                pending = true;
                addUnhandled(1);
                response.thenAccept(this::respondLater);
            }
        } catch (RequestHead.RejectedException e) {
            lifetime.releaseAdmitted();
            reject(e);
        }
    }

    private Supplier<CompletionStage<HttpResponse>> grpcCall(Admission admitted, Caller.Origin origin)
            throws RequestHead.RejectedException {
        var handler = Objects.requireNonNull(connection.port.grpcHandler);
        var method = admitted.route.isGrpcName() ? admitted.route.method() : null;
        var request = new GrpcRequest(
                admitted.head.path(),
                method,
                admitted.head.grpcHeaders(),
                origin,
                connection.tls(),
                admitted.isUnary() ? body.takeIfComplete() : null,
                body);
        return () -> handler.handle(request);
    }

    private Supplier<CompletionStage<HttpResponse>> httpCall(Admission admitted, Caller.Origin origin)
            throws RequestHead.RejectedException {
        var request = admitted.head.toRequest(template(), origin, body::entity);
        return () -> connection.port.httpHandler.apply(request);
    }

    private void endAdmission() {
        var ended = admission;
        admission = null;
        if (ended != null) ended.close();
    }

    /** Charges bytes until the exchange closes. False if there is no memory. */
    final boolean tryHold(int bytes) {
        if (!memory.tryAcquire(bytes)) {
            connection.reportExceeded(Limit.MEMORY);
            return false;
        }
        headBytes += bytes;
        return true;
    }

    final boolean tryReserveStreamMemory() {
        streaming = streaming || tryHold(STREAM_BYTES);
        return streaming;
    }

    /** Reserves the memory to stream the response. False if there is none. */
    boolean tryReserveResponseStream() {
        return tryReserveStreamMemory();
    }

    /** Ends a call whose response has no memory. A write gets no rejection, which would say that it had no effect. */
    final void dropResponse(boolean grpc) {
        if (readOnly) respondOverloaded(grpc, RpcException.noMemory());
        else reset();
    }

    /** Returns the memory that is held until the exchange closes. */
    final int heldBytes() {
        return headBytes;
    }

    final void reject(RequestHead.RejectedException reason) {
        endAdmission();
        connection.reportExceeded(Limit.METADATA);
        body.discard();
        respond(reason.response);
    }

    /**
     * Makes the client of a refused call try another member. May be called on any thread. A stream whose response has
     * begun ends with its error instead of a reset.
     */
    private void onRefused(ClientType type) {
        connection.eventLoop.run(() -> {
            connection.moveClient(type);
            if ((type == ClientType.GRPC_JAVA || type == ClientType.JSON) && !sender.isStreamed()) refuse();
        });
    }

    private void respondLater(HttpResponse response) {
        lifetime.releaseAdmitted();
        connection.eventLoop.run(() -> {
            pending = false;
            addUnhandled(-1);
            respond(response);
        });
    }

    void respond(HttpResponse response) {
        sender.send(response, headersOnly);
    }

    /** Frees all memory, and cancels whatever still works on the request. May be repeated. */
    final void close() {
        if (!lifetime.closed().complete(Done.getInstance())) return;
        var waiting = admission;
        endAdmission();
        if (waiting != null) waiting.recordUnserved(false);
        body.discard();
        sender.close();
        memory.release(headBytes);
        if (renewsLeases) connection.keepAliveStreams--;
        abandon();
    }

    /** Cancels a call that waits without a time limit, as for a lock, and a write that is not proposed yet. */
    final void abandon() {
        if (pending) lifetime.cancelled().complete(Done.getInstance());
    }

    /**
     * Lists the header fields of a response, with the capitalization of HTTP/1. Like etcd, and unlike pekko-grpc, it
     * gives a gRPC response the type {@code application/grpc} without a suffix, and no {@code grpc-encoding} (spec
     * MD-4).
     */
    static void forEachHeader(HttpResponse response, BiConsumer<String, String> field) {
        var entity = response.entity();
        if (GrpcResponses.isGrpc(response)) {
            field.accept("Content-Type", "application/grpc");
        } else {
            field.accept("Date", DateFormatter.format(new Date()));
            if (!entity.getContentType().equals(ContentTypes.NO_CONTENT_TYPE)) {
                field.accept("Content-Type", entity.getContentType().toString());
            }
            entity.getContentLengthOption().ifPresent(length -> field.accept("Content-Length", Long.toString(length)));
        }
        for (HttpHeader header : response.getHeaders()) {
            if (isSent(header)) field.accept(header.name(), truncated(header.value()));
        }
    }

    static boolean isSent(HttpHeader header) {
        return header.renderInResponses() && !header.is("grpc-encoding");
    }

    static String truncated(String value) {
        return value.substring(0, Math.min(value.length(), MAX_VALUE_CHARS));
    }
}

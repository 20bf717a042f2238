package io.actd.grpc.transport;

import io.actd.grpc.call.Exchanges;
import io.actd.grpc.rpc.GrpcResponses;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.persistence.mvcc.Encoding;
import io.actd.requests.Caller;
import io.actd.requests.GrpcStatus;
import io.actd.requests.Limit;
import io.actd.requests.RpcException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFuture;
import io.netty.handler.codec.DateFormatter;
import java.nio.ByteBuffer;
import java.util.Date;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.StreamSupport;
import org.apache.pekko.Done;
import org.apache.pekko.dispatch.Dispatchers;
import org.apache.pekko.http.javadsl.model.AttributeKeys;
import org.apache.pekko.http.javadsl.model.ContentTypes;
import org.apache.pekko.http.javadsl.model.HttpHeader;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.scaladsl.model.HttpEntity;
import org.apache.pekko.http.scaladsl.model.Trailer;
import org.apache.pekko.stream.ActorAttributes;
import org.apache.pekko.stream.Attributes;
import org.apache.pekko.stream.KillSwitch;
import org.apache.pekko.stream.KillSwitches;
import org.apache.pekko.stream.javadsl.Keep;
import org.apache.pekko.stream.javadsl.Sink;
import org.apache.pekko.stream.javadsl.Source;
import org.apache.pekko.util.ByteString;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import scala.Tuple2;
import scala.jdk.javaapi.CollectionConverters;

/**
 * One request and its response, in any protocol. A streamed response is read only a little ahead of the socket, so a
 * client that does not read slows down the source.
 */
abstract class Exchange {
    private static final Logger log = LoggerFactory.getLogger(Exchange.class);

    /** Longer header values are truncated: they can only be echoes of the request. */
    private static final int MAX_VALUE_CHARS = 4096;

    /** The heap of the stream that reads a request or writes a response. */
    private static final int STREAM_BYTES = 6 << 10;

    /** How much of a streamed response may wait for the socket while its source continues. */
    private static final int MAX_WRITE_AHEAD_BYTES = 320 << 10;

    /** Larger requests are not decoded on the event loop. */
    private static final int MAX_DECODED_ON_LOOP_BYTES = 64 << 10;

    private static final CompletableFuture<Void> CONTINUE = CompletableFuture.completedFuture(null);

    /** Keep-alives must not wait behind the other streams, whose dispatcher runs them first in, first out. */
    private static final Attributes PRIVILEGED = ActorAttributes.dispatcher(Dispatchers.DefaultDispatcherId());

    final ClientConnection connection;
    final RequestBody body;

    private final Caller.Lifetime lifetime =
            new Caller.Lifetime(new CompletableFuture<>(), new CompletableFuture<>(), new CompletableFuture<>());

    /** Charged to the connection's memory. The only field that the thread of the stream uses. */
    private final AtomicInteger writeAheadBytes = new AtomicInteger();

    /** Null once the handler has the request. */
    private @Nullable Admission admission;

    /** For metadata, request bytes that the handler has not read, and response bytes that the client has not read. */
    private MemoryBudgets.Share memory;

    private boolean headersOnly;
    private boolean privileged;
    /** Whether the handler has yet to respond. */
    private boolean pending;

    private @Nullable KillSwitch stream;
    private List<Tuple2<String, String>> trailers = List.of();

    /** Frees the memory that the handler holds for a large strict response. */
    private Runnable release = () -> {};

    /** Charged to the connection's memory for the request's metadata and stream. */
    private int headBytes;

    private boolean streaming;
    /** A read that was running when the stream failed may still write. */
    private boolean streamEnded;

    /** Charged to the connection's memory for the chunk that is being written. */
    private int chunkBytes;

    private boolean responded;

    Exchange(ClientConnection connection) {
        this.connection = connection;
        this.memory = connection.memory;
        this.body = new RequestBody(this, connection);
    }

    /** @param last whether the response has no body */
    abstract ChannelFuture writeHeaders(HttpResponse response, boolean last);

    abstract ChannelFuture writeData(ByteBuf bytes);

    abstract ChannelFuture writeEnd(List<Tuple2<String, String>> trailers);

    /** The handler has read or discarded this many bytes of the request, so the client may send more. */
    abstract void onConsumed(int bytes);

    /** Called when the response is written, the request is complete, or the handler stops reading it. */
    abstract void closeIfDone();

    /** Notifies the client that the exchange has failed, and closes it. */
    abstract void reset();

    /** Changes the number of requests on which the handler works. The exchange may be closed already. */
    void addUnhandled(int change) {}

    /** Changes the number of requests whose clients should send nothing, because their bodies have no memory yet. */
    void addWaitingBodies(int change) {}

    /** The client may send this many bytes at once, and then as many as are consumed. */
    void allow(int bytes) {}

    /** A request with the protocol and the attributes of this one. */
    HttpRequest template() {
        return connection.template();
    }

    final boolean isResponded() {
        return responded;
    }

    final boolean isStreamingResponse() {
        return stream != null;
    }

    final boolean isClosed() {
        return lifetime.closed().isDone();
    }

    /** Whether the request has yet to reach the handler. */
    final boolean isNew() {
        return admission != null;
    }

    final boolean isUnary() {
        return admission != null && admission.isUnary();
    }

    /** False if the port does not serve this request yet, or if there is no memory for the metadata. */
    final boolean open(RequestHead request) {
        if (connection.port.isStatusOnly() && !StatusRequests.includes(request)) return false;
        var opened = new Admission(this, request);
        memory = opened.sender.memory().of(MemoryBudgets.Budget.CONNECTIONS);
        if (!tryHold(request.sizeBytes())) {
            opened.recordUnserved(true);
            return false;
        }
        admission = opened;
        privileged = opened.sender.privileged();
        body.chargeTo(memory);
        headersOnly = request.isHead();
        return true;
    }

    /** Passes the request to the handler as soon as it is admitted. May be repeated. */
    final void dispatch() {
        if (admission != null) admission.advance();
    }

    /** Ends the admission. The handler finds the failure in the body, and responds in its own format. */
    final void fail(Throwable cause) {
        body.fail(cause);
        handle(0);
    }

    /** @param admittedBytes see {@link Caller.Lifetime} */
    final void handle(long admittedBytes) {
        var admitted = admission;
        if (admitted == null) return;
        endAdmission();
        if (!body.isComplete()) allow(0);
        if ((!body.isComplete() || body.isDiscarding()) && !tryReserveStreamMemory()) {
            body.discard();
            admitted.recordUnserved(true);
            var status = RpcException.noMemory().status();
            var response = GrpcResponses.failed(status);
            respond(admitted.head.isGrpc() ? response : Exchanges.withRetryHint(response.withStatus(429), status));
            return;
        }
        // The call of a stream starts without its body, and records the failure itself.
        if (body.isRejected() && admitted.isUnary()) admitted.recordUnserved(true);
        var budgets = admitted.sender.memory();
        var template = template().addAttribute(Exchanges.LIFETIME, lifetime.afterQueuing(admitted.queuedNanos()));
        if (memory != connection.memory) template = template.addAttribute(Exchanges.MEMORY, budgets);
        try {
            boolean large = admittedBytes > 0 && body.receivedBytes() > MAX_DECODED_ON_LOOP_BYTES;
            var request = admitted.head.toRequest(template, body::entity);
            var response = large ? callOffLoop(request, admittedBytes, budgets) : call(request, admittedBytes);
            if (response.isDone()) {
                respond(response.join());
            } else {
                pending = true;
                addUnhandled(1);
                response.thenAccept(this::respondLater);
            }
        } catch (RequestHead.RejectedException e) {
            reject(e);
        }
    }

    private CompletableFuture<HttpResponse> call(HttpRequest request, long admittedBytes) {
        lifetime.admittedBytes().setRelease(admittedBytes);
        var response = connection.port.handler.apply(request).toCompletableFuture();
        lifetime.admittedBytes().setRelease(0);
        return response;
    }

    /** Holds the memory of the call until that has reserved its own. */
    private CompletableFuture<HttpResponse> callOffLoop(
            HttpRequest request, long admittedBytes, MemoryBudgets budgets) {
        var held = budgets.of(MemoryBudgets.Budget.CALLS).reserve();
        held.resize(admittedBytes);
        return CompletableFuture.supplyAsync(
                        () -> {
                            try (held) {
                                return call(request, admittedBytes);
                            }
                        },
                        connection.port.decoder)
                .thenCompose(response -> response);
    }

    private void endAdmission() {
        var ended = admission;
        admission = null;
        if (ended != null) ended.close();
    }

    /** Charges bytes until the exchange closes. False if there is no memory. */
    final boolean tryHold(int bytes) {
        if (!tryTake(bytes)) return false;
        headBytes += bytes;
        return true;
    }

    final boolean tryReserveStreamMemory() {
        streaming = streaming || tryHold(STREAM_BYTES);
        return streaming;
    }

    final void reject(RequestHead.RejectedException reason) {
        endAdmission();
        connection.reportExceeded(Limit.METADATA);
        body.discard();
        respond(reason.response);
    }

    private void respondLater(HttpResponse response) {
        boolean open = connection.execute(() -> {
            pending = false;
            addUnhandled(-1);
            respond(response);
        });
        if (!open) discard(response);
    }

    void respond(HttpResponse response) {
        if (isClosed()) {
            discard(response);
        } else if (headersOnly || response.entity().isKnownEmpty()) {
            discard(response);
            finish(writeHeaders(response, true));
        } else if (response.entity() instanceof HttpEntity.Strict strict) {
            var held = response.getAttribute(Exchanges.RELEASE);
            held.ifPresent(action -> release = action);
            response.getAttribute(AttributeKeys.trailer).ifPresent(trailer -> setTrailers((Trailer) trailer));
            writeHeaders(response, false);
            var written = writeData(wrap(strict.data()));
            finish(writeEnd(trailers));
            if (held.isPresent()) countIfStalled(written, strict.data().length());
            else count(written, strict.data().length());
        } else if (!tryReserveStreamMemory()) {
            discard(response);
            reset();
        } else {
            writeHeaders(response, false);
            connection.flushSoon();
            streamBody(response);
        }
    }

    /** Starts to send a body that is not strict, after its headers. */
    void streamBody(HttpResponse response) {
        var direct = response.getAttribute(Exchanges.DIRECT);
        if (direct.isPresent()) stream(direct.get().writeTo(this::encode), this::writeChunk);
        else if (response.entity() instanceof HttpEntity.Chunked chunked) stream(chunked.getChunks(), this::writeChunk);
        else stream(response.entity().getDataBytes(), this::writeBytes);
    }

    /** @param writer its stage completes when the next chunk may follow */
    final <T> void stream(Source<T, ?> chunks, Function<T, CompletionStage<Void>> writer) {
        var running = chunks.viaMat(KillSwitches.single(), Keep.right())
                .toMat(Sink.<T>foreachAsync(1, writer::apply), Keep.both())
                .withAttributes(privileged ? PRIVILEGED : Attributes.none())
                .run(connection.port.materializer);
        stream = running.first();
        running.second().whenCompleteAsync((done, failure) -> onStreamEnd(failure), connection::execute);
    }

    /** Runs {@code write} on the event loop, or {@code drop} if it is too late. The stage completes when that is over. */
    final CompletableFuture<Void> writeLater(Supplier<ChannelFuture> write, Runnable drop) {
        var written = new CompletableFuture<Void>();
        Runnable skip = () -> {
            drop.run();
            written.complete(null);
        };
        boolean open = connection.execute(() -> {
            if (isClosed() || streamEnded) skip.run();
            else write.get().addListener(done -> written.complete(null));
            connection.flushSoon();
        });
        if (!open) skip.run();
        return written;
    }

    private CompletionStage<Void> writeChunk(org.apache.pekko.http.javadsl.model.HttpEntity.ChunkStreamPart chunk) {
        if (chunk instanceof HttpEntity.LastChunk last)
            connection.execute(() -> setTrailers(Trailer.apply(last.trailer())));
        return writeBytes(chunk.data());
    }

    final CompletionStage<Void> writeBytes(ByteString bytes) {
        // Copies now, so that the bytes do not wait on the heap and survive collections.
        return bytes.isEmpty() ? CONTINUE : writeBuffer(wrap(bytes));
    }

    private CompletableFuture<Void> encode(Encoding bytes) {
        if (isClosed()) throw new RpcException(GrpcStatus.CONTEXT_CANCELED);
        int length = bytes.length();
        if (length == 0) return CONTINUE;
        var buffer = connection.channel.alloc().ioBuffer(length, length);
        try {
            bytes.writeTo(buffer.nioBuffer(0, length));
        } catch (RuntimeException | StackOverflowError e) {
            buffer.release();
            throw e;
        }
        return writeBuffer(buffer.writerIndex(length));
    }

    /** While memory is plentiful, the source continues without waiting for the socket, so that one system call writes many chunks. */
    private CompletableFuture<Void> writeBuffer(ByteBuf buffer) {
        int length = buffer.readableBytes();
        if (writeAheadBytes.get() + length > MAX_WRITE_AHEAD_BYTES || !connection.tryAcquireSpare(memory, length))
            return writeLater(() -> countIfStalled(writeData(buffer), length), buffer::release);
        writeAheadBytes.addAndGet(length);
        writeLater(() -> writeData(buffer), buffer::release).thenRun(() -> {
            writeAheadBytes.addAndGet(-length);
            memory.release(length);
        });
        return CONTINUE;
    }

    private void onStreamEnd(@Nullable Throwable failure) {
        streamEnded = true;
        if (isClosed()) return;
        if (failure == null) {
            finish(writeEnd(trailers));
        } else {
            log.atWarn().addKeyValue("error", failure.toString()).log("failed to stream response; resetting it");
            reset();
        }
    }

    private void setTrailers(Trailer trailer) {
        trailers = CollectionConverters.asJava(trailer.headers());
    }

    /** Netty would copy each frame to a direct buffer of its own. Large responses are left to that, so that they are not held twice. */
    final ByteBuf wrap(ByteString bytes) {
        int length = bytes.length();
        if (length <= MAX_WRITE_AHEAD_BYTES) {
            var buffer = connection.channel.alloc().ioBuffer(length, length);
            bytes.copyToBuffer(buffer.nioBuffer(0, length));
            return buffer.writerIndex(length);
        }
        return Unpooled.wrappedBuffer(
                StreamSupport.stream(bytes.getByteBuffers().spliterator(), false)
                        .toArray(ByteBuffer[]::new));
    }

    private void finish(ChannelFuture written) {
        written.addListener(done -> {
            releaseResponse();
            responded = true;
            closeIfDone();
            body.discardIfIgnored(); // last, so that the stream is not reset: some clients would drop the response
        });
        connection.flushSoon();
    }

    /**
     * The handler accounts for the memory of streamed and large responses. If the write stalls, the connection takes
     * that over.
     */
    final ChannelFuture countIfStalled(ChannelFuture written, int bytes) {
        var timer = connection.schedule(
                () -> {
                    releaseResponse();
                    count(written, bytes);
                },
                connection.port.settings.requestTimeout.dividedBy(2));
        return written.addListener(done -> timer.cancel(false));
    }

    /** Counts the bytes until they are written. Without memory for them, the exchange fails unless the socket takes them now. */
    private void count(ChannelFuture written, int bytes) {
        if (isClosed() || written.isDone()) return;
        if (!memory.tryAcquire(bytes)) {
            connection.channel.flush();
            if (isClosed() || written.isDone()) return;
            if (!tryTake(bytes)) {
                reset();
                return;
            }
        }
        chunkBytes = bytes;
        written.addListener(done -> freeChunk());
    }

    private void releaseResponse() {
        release.run();
        lifetime.released().complete(Done.getInstance());
    }

    private void freeChunk() {
        memory.release(chunkBytes);
        chunkBytes = 0;
    }

    private boolean tryTake(int bytes) {
        if (memory.tryAcquire(bytes)) return true;
        connection.reportExceeded(Limit.MEMORY);
        return false;
    }

    /** Cancels the source of a response that will not be sent. May be called on any thread. */
    private void discard(HttpResponse response) {
        response.getAttribute(Exchanges.RELEASE).ifPresent(Runnable::run);
        var materializer = connection.port.materializer;
        if (!response.entity().isStrict() && !materializer.isShutdown())
            response.entity().getDataBytes().runWith(Sink.cancelled(), materializer);
    }

    /** Frees all memory, and cancels whatever still works on the request. May be repeated. */
    final void close() {
        if (!lifetime.closed().complete(Done.getInstance())) return;
        var waiting = admission;
        endAdmission();
        if (waiting != null) waiting.recordUnserved(false);
        body.discard();
        releaseResponse();
        freeChunk();
        memory.release(headBytes);
        if (stream != null) stream.shutdown();
        abandon();
    }

    /** Cancels a call that waits without a time limit, as for a lock. */
    final void abandon() {
        if (pending) lifetime.cancelled().complete(Done.getInstance());
    }

    /** Lists the header fields of a response, with the capitalization of HTTP/1. */
    static void forEachHeader(HttpResponse response, BiConsumer<String, String> field) {
        var entity = response.entity();
        boolean grpc = entity.getContentType() == GrpcResponses.GRPC;
        if (grpc) {
            field.accept("Content-Type", "application/grpc");
        } else {
            field.accept("Date", DateFormatter.format(new Date()));
            if (!entity.getContentType().equals(ContentTypes.NO_CONTENT_TYPE))
                field.accept("Content-Type", entity.getContentType().toString());
            entity.getContentLengthOption().ifPresent(length -> field.accept("Content-Length", Long.toString(length)));
        }
        for (HttpHeader header : response.getHeaders()) {
            if (header.renderInResponses()) field.accept(header.name(), truncated(header.value()));
        }
    }

    static String truncated(String value) {
        return value.substring(0, Math.min(value.length(), MAX_VALUE_CHARS));
    }
}

package io.actd.grpc.transport;

import com.google.common.collect.Iterables;
import com.google.common.collect.Lists;
import io.actd.grpc.call.Exchanges;
import io.actd.grpc.call.StreamedBody;
import io.actd.grpc.rpc.GrpcResponses;
import io.actd.persistence.mvcc.read.Encoding;
import io.actd.requests.GrpcStatus;
import io.actd.requests.Limit;
import io.actd.requests.ResponseSink;
import io.actd.requests.RpcException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFuture;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.apache.pekko.Done;
import org.apache.pekko.http.javadsl.model.AttributeKeys;
import org.apache.pekko.http.javadsl.model.HttpHeader;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.scaladsl.model.HttpEntity;
import org.apache.pekko.http.scaladsl.model.Trailer;
import org.apache.pekko.stream.AbruptStageTerminationException;
import org.apache.pekko.stream.AbruptTerminationException;
import org.apache.pekko.util.ByteString;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import scala.Tuple2;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Sends the response of one {@link Exchange}, and accounts for the bytes that its client has not read yet. A body is
 * either strict, and written at once, or a {@link StreamedBody}. That runs only a little ahead of the socket, so a
 * client that does not read slows it down.
 *
 * <p>Confined to the event loop, except for the methods that a streamed body calls.
 */
final class ResponseSender implements ResponseSink {
    private static final Logger log = LoggerFactory.getLogger(ResponseSender.class);

    /** How much of a streamed body may wait for the socket while its source continues. */
    private static final int MAX_WRITE_AHEAD_BYTES = 320 << 10;

    private static final CompletableFuture<Void> CONTINUE = CompletableFuture.completedFuture(null);

    private static final ResponseSink CLOSED =
            (bytes, remainingBytes) -> CompletableFuture.failedFuture(new RpcException(GrpcStatus.CONTEXT_CANCELED));

    private final Exchange exchange;
    private final ClientConnection connection;

    /** The bytes for which the source has not waited. They are charged to the connection's memory. */
    private final AtomicInteger writeAheadBytes = new AtomicInteger();

    /** The other unsent bytes that are charged to the connection's memory. */
    private int countedBytes;

    /** Frees the memory that the handler holds for a large strict body. */
    private Runnable release = () -> {};

    private boolean streamed;

    /** A streamed response, until its headers are written. */
    private @Nullable HttpResponse unwrittenHeaders;

    /** A read of the store or a watch may still write after its stream has failed. */
    private boolean streamEnded;

    private boolean complete;

    ResponseSender(Exchange exchange, ClientConnection connection) {
        this.exchange = exchange;
        this.connection = connection;
    }

    /** Returns whether the whole response is written to the socket. */
    boolean isComplete() {
        return complete;
    }

    boolean isStreamed() {
        return streamed;
    }

    /**
     * Starts to send a response. It is discarded if the exchange has closed, or if there is no memory to stream it.
     *
     * @param headersOnly whether the request is a HEAD
     */
    void send(HttpResponse response, boolean headersOnly) {
        if (exchange.isClosed()) {
            discard(response);
        } else if (headersOnly || response.entity().isKnownEmpty()) {
            discard(response);
            finish(exchange.writeHeaders(response, true));
        } else if (response.entity() instanceof HttpEntity.Strict strict) {
            sendStrict(response, strict.data());
        } else if (exchange.tryReserveResponseStream()) {
            unwrittenHeaders = response;
            // As in etcd, the headers of a gRPC call leave with its first message.
            if (!GrpcResponses.isGrpc(response)) {
                writeHeadersOnce();
                connection.flushSoon();
            }
            stream(StreamedBody.of(response));
        } else {
            discard(response);
            exchange.dropResponse(GrpcResponses.isGrpc(response));
        }
    }

    private void sendStrict(HttpResponse response, ByteString body) {
        var held = response.getAttribute(Exchanges.RELEASE);
        held.ifPresent(action -> release = action);
        List<Tuple2<String, String>> trailers = response.getAttribute(AttributeKeys.trailer)
                .map(trailer -> CollectionConverters.asJava(((Trailer) trailer).headers()))
                .orElse(List.of());
        exchange.writeHeaders(response, false);
        var written = exchange.writeData(toBuffer(body), 0);
        finish(exchange.writeEnd(trailers));
        if (held.isPresent()) countIfStalled(written, body.length());
        else count(written, body.length());
    }

    private void writeHeadersOnce() {
        if (unwrittenHeaders != null) exchange.writeHeaders(unwrittenHeaders, false);
        unwrittenHeaders = null;
    }

    /** Starts to send the body of a response that has begun. */
    void stream(StreamedBody body) {
        streamed = true;
        body.writeTo(new StreamedBody.Target(this, exchange.lifetime.closed(), connection.port.materializer))
                .whenCompleteAsync(this::onStreamEnd, connection::execute);
    }

    @Override
    public CompletableFuture<Void> write(Encoding bytes, long remainingBytes) {
        if (exchange.isClosed()) return CLOSED.write(bytes, remainingBytes);
        int length = bytes.length();
        if (length == 0) return CONTINUE;
        var buffer = connection.channel.alloc().ioBuffer(length, length);
        try {
            bytes.writeTo(buffer.nioBuffer(0, length));
        } catch (RuntimeException | StackOverflowError e) {
            buffer.release();
            throw e;
        }
        return writeBuffer(buffer.writerIndex(length), remainingBytes);
    }

    /**
     * Writes a buffer of a streamed body, and completes when the next may follow. While memory is plentiful, the source
     * continues without waiting for the socket, so that one system call writes many buffers.
     */
    private CompletableFuture<Void> writeBuffer(ByteBuf buffer, long remainingBytes) {
        int length = buffer.readableBytes();
        var memory = exchange.memory();
        if (writeAheadBytes.get() + length > MAX_WRITE_AHEAD_BYTES || !connection.tryAcquireSpare(memory, length)) {
            return writeOnLoop(buffer, remainingBytes, written -> {
                countIfStalled(written, length);
                // The source waits, and under a flood a later flush would queue behind all other tasks of the loop.
                if (connection.port.isMemoryScarce()) connection.channel.flush();
            });
        }
        writeAheadBytes.addAndGet(length);
        writeOnLoop(buffer, remainingBytes, written -> {}).thenRun(() -> {
            writeAheadBytes.addAndGet(-length);
            memory.release(length);
        });
        return CONTINUE;
    }

    /**
     * Writes a buffer on the event loop. The future completes when the buffer is written to the socket, or dropped
     * because it is too late.
     */
    private CompletableFuture<Void> writeOnLoop(
            ByteBuf buffer, long remainingBytes, Consumer<ChannelFuture> onStarted) {
        var over = new CompletableFuture<Void>();
        Runnable drop = () -> {
            buffer.release();
            over.complete(null);
        };
        boolean open = connection.execute(() -> {
            if (exchange.isClosed() || streamEnded) {
                drop.run();
            } else {
                writeHeadersOnce();
                onStarted.accept(exchange.writeData(buffer, remainingBytes).addListener(done -> over.complete(null)));
            }
            connection.flushSoon();
        });
        if (!open) drop.run();
        return over;
    }

    private void onStreamEnd(List<HttpHeader> trailers, @Nullable Throwable failure) {
        streamEnded = true;
        if (exchange.isClosed()) return;
        if (failure == null) {
            writeHeadersOnce();
            finish(exchange.writeEnd(
                    Lists.transform(trailers, trailer -> new Tuple2<>(trailer.name(), trailer.value()))));
        } else if (failure instanceof AbruptStageTerminationException
                || failure instanceof AbruptTerminationException) {
            connection.abort(); // the member has stopped; gRPC would report a reset as INTERNAL, and not as UNAVAILABLE
        } else {
            log.atWarn().addKeyValue("error", failure.toString()).log("failed to stream response; resetting it");
            exchange.reset();
        }
    }

    /**
     * Copies a small body into one I/O buffer, and wraps a large one. Netty would copy each frame to a direct buffer of
     * its own. Large responses are left to that, so that they are not held twice.
     */
    private ByteBuf toBuffer(ByteString bytes) {
        int length = bytes.length();
        if (length <= MAX_WRITE_AHEAD_BYTES) {
            var buffer = connection.channel.alloc().ioBuffer(length, length);
            bytes.copyToBuffer(buffer.nioBuffer(0, length));
            return buffer.writerIndex(length);
        }
        return Unpooled.wrappedBuffer(Iterables.toArray(bytes.getByteBuffers(), ByteBuffer.class));
    }

    /** Ends the response with this last write. */
    void finish(ChannelFuture written) {
        written.addListener(done -> {
            releaseHandlerMemory();
            complete = true;
            exchange.closeIfDone();
            // Last, so that the stream is not reset: some clients would then drop the response.
            exchange.body.discardIfIgnored();
        });
        connection.flushSoon();
    }

    /**
     * Charges a write to the connection if it takes more than half of the request timeout. The handler accounts for the
     * memory of streamed and large responses. If a write stalls, the connection takes that over.
     */
    private void countIfStalled(ChannelFuture written, int bytes) {
        var timer = connection.schedule(
                () -> {
                    releaseHandlerMemory();
                    count(written, bytes);
                },
                connection.port.settings.requestTimeout.dividedBy(2));
        written.addListener(done -> timer.cancel(false));
    }

    /**
     * Counts the bytes until they are written. Without memory for them, the exchange fails unless the socket takes them
     * now. A short response takes the place of the request's metadata, so that no write loses its outcome.
     */
    private void count(ChannelFuture written, int bytes) {
        if (exchange.isClosed() || written.isDone() || bytes <= exchange.heldBytes()) return;
        if (!exchange.memory().tryAcquire(bytes)) {
            connection.channel.flush();
            if (exchange.isClosed() || written.isDone()) return;
            if (!exchange.memory().tryAcquire(bytes)) {
                connection.reportExceeded(Limit.MEMORY);
                exchange.reset();
                return;
            }
        }
        countedBytes += bytes;
        written.addListener(done -> uncount(Math.min(bytes, countedBytes)));
    }

    private void uncount(int bytes) {
        countedBytes -= bytes;
        exchange.memory().release(bytes);
    }

    private void releaseHandlerMemory() {
        release.run();
        exchange.lifetime.released().complete(Done.getInstance());
    }

    /** Frees a response that will not be sent, and cancels its source. May be called on any thread. */
    void discard(HttpResponse response) {
        response.getAttribute(Exchanges.RELEASE).ifPresent(Runnable::run);
        var materializer = connection.port.materializer;
        if (!response.entity().isStrict() && !materializer.isShutdown()) {
            StreamedBody.of(response).writeTo(new StreamedBody.Target(CLOSED, CONTINUE, materializer));
        }
    }

    /** Frees all memory. */
    void close() {
        releaseHandlerMemory();
        uncount(countedBytes);
    }
}

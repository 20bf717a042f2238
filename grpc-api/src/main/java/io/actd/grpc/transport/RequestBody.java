package io.actd.grpc.transport;

import io.actd.grpc.call.ChunkReader;
import io.actd.grpc.limit.RequestBuffer;
import io.actd.grpc.rpc.FrameValidator;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.requests.GrpcStatus;
import io.actd.requests.PullSource;
import io.actd.requests.RpcException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.Arrays;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.NotUsed;
import org.apache.pekko.http.javadsl.model.ContentType;
import org.apache.pekko.http.javadsl.model.HttpEntities;
import org.apache.pekko.http.javadsl.model.RequestEntity;
import org.apache.pekko.stream.javadsl.Source;
import org.apache.pekko.util.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * The bytes of a request that the handler has not read yet. They count as memory of the connection, unless the request
 * is admitted.
 */
final class RequestBody implements ChunkReader {
    /** The array for a whole body is allocated once this fraction has arrived, so that a mere length costs nothing. */
    private static final int GROWTH = 16;

    /** A gRPC message is collected even before its admission if its first frame has this fraction of it. */
    private static final int EARLY_GROWTH = 4;

    private static final byte[] EMPTY = {};

    private final Exchange exchange;
    private final ClientConnection connection;

    private RequestBuffer unread;

    /** The declared size of the body while that is collected, and otherwise -1. Any excess goes to {@link #unread}. */
    private int wholeBytes = -1;

    private byte[] collected = EMPTY;
    private int collectedBytes;
    /** Whether the memory of an admitted request covers {@link #collected}. */
    private boolean admitted;

    private @Nullable Throwable failure;
    private boolean complete;
    private boolean discarding;

    /** Whether the handler has begun to read. The only field that the handler's thread uses. */
    private volatile boolean claimed;

    /** Not null while the handler waits for bytes. */
    private @Nullable CompletableFuture<Optional<ByteString>> demand;

    RequestBody(Exchange exchange, ClientConnection connection) {
        this.exchange = exchange;
        this.connection = connection;
        this.unread = new RequestBuffer(connection.memory);
    }

    /** Charges the unread bytes to this share. It must be called before the first bytes arrive. */
    @SuppressWarnings("ReferenceEquality")
    void chargeTo(MemoryBudgets.Share memory) {
        if (memory != connection.memory) unread = new RequestBuffer(memory);
    }

    int receivedBytes() {
        return collectedBytes + unreadBytes();
    }

    /** Returns the size of the first gRPC frame, or -1 if its prefix is incomplete. */
    long firstFrameBytes() {
        if (wholeBytes >= 0) return wholeBytes;
        return unreadBytes() < FrameValidator.PREFIX_BYTES
                ? -1
                : FrameValidator.PREFIX_BYTES + FrameValidator.declaredLength(unread.bytes());
    }

    /** Accounts for a complete body that has to wait. False if there is no memory. */
    boolean tryReserve() {
        return unread.tryReserve(admitted ? 0 : collected.length);
    }

    /**
     * Prepares one array for the gRPC message with which these bytes begin, if it has only a few frames. They usually
     * arrive together, and would otherwise be copied once more when the request is admitted.
     */
    void expectMessage(ByteBuf first) {
        if (receivedBytes() > 0 || discarding || first.readableBytes() < FrameValidator.PREFIX_BYTES) return;
        long bytes = FrameValidator.PREFIX_BYTES + first.getUnsignedInt(first.readerIndex() + 1);
        boolean isWorthIt = bytes > first.readableBytes() && bytes <= (long) EARLY_GROWTH * first.readableBytes();
        if (isWorthIt && connection.tryAcquireSpare(exchange.memory(), (int) bytes)) {
            exchange.memory().release(bytes); // add() charges the array
            wholeBytes = (int) bytes;
        }
    }

    /** Collects the body in one array from now on. The caller has reserved the memory for it. */
    void collectWhole(int bytes) {
        admitted = true;
        wholeBytes = bytes;
        collect(Unpooled.wrappedBuffer(
                unread.take(Math.min(bytes - collectedBytes, unreadBytes())).toArrayUnsafe()));
        unread.tryReserve(0);
    }

    private void collect(ByteBuf bytes) {
        int length = Math.min(bytes.readableBytes(), wholeBytes - collectedBytes);
        int needed = collectedBytes + length;
        if (needed > collected.length) {
            collected = Arrays.copyOf(
                    collected,
                    needed > wholeBytes / GROWTH ? wholeBytes : Math.min(needed * GROWTH, wholeBytes / GROWTH));
        }
        bytes.readBytes(collected, collectedBytes, length);
        collectedBytes = needed;
    }

    /** Returns whether the client has sent more than it has declared. */
    boolean isTooLong() {
        return wholeBytes >= 0 && unreadBytes() > 0;
    }

    /** Discards the body. Its reader gets the failure. */
    void fail(Throwable cause) {
        failure = cause;
        discard();
    }

    /** Returns the failure if the member is short of memory or overloaded, and otherwise null. */
    @Nullable
    RpcException rejection() {
        return failure instanceof RpcException rejected ? rejected : null;
    }

    boolean isComplete() {
        return complete;
    }

    boolean isDiscarding() {
        return discarding;
    }

    int unreadBytes() {
        return unread.bytes().length();
    }

    /** Copies the bytes. False if there is no memory for them, and the caller must then {@link #fail} the body. */
    boolean add(ByteBuf bytes, boolean last) {
        if (wholeBytes >= 0) collect(bytes);
        int length = bytes.readableBytes();
        boolean fits = true;
        if (discarding) {
            exchange.onConsumed(length);
        } else if (length > 0 || (wholeBytes >= 0 && !admitted)) {
            if (length > 0) unread.add(ByteString.fromArrayUnsafe(ByteBufUtil.getBytes(bytes)));
            // A waiting handler takes the bytes at once. So does a new one, unless it reads the body as a stream.
            fits = demand != null || (last && exchange.isNew()) || tryReserve();
        }
        complete = last;
        if (fits) deliver();
        return fits;
    }

    /** Removes and returns the body if all of it has arrived, and otherwise returns null. */
    @Nullable
    ByteString takeIfComplete() {
        return complete && failure == null ? take() : null;
    }

    /** Returns the body as a strict entity if it is complete, and otherwise as a stream. */
    RequestEntity entity(ContentType type) {
        if (failure != null) return HttpEntities.createChunked(type, Source.failed(failure));
        return complete ? HttpEntities.create(type, take()) : HttpEntities.createChunked(type, source());
    }

    /** Returns the body as a stream. Reads only on demand, so no stream buffer holds bytes that are not counted. */
    Source<ByteString, NotUsed> source() {
        return PullSource.of(() -> CompletableFuture.completedFuture(this), RequestBody::read, RequestBody::cancel)
                .mapMaterializedValue(notUsed -> {
                    claimed = true;
                    return notUsed;
                });
    }

    @Override
    public CompletionStage<Optional<ByteString>> read() {
        claimed = true;
        var next = new CompletableFuture<Optional<ByteString>>();
        Runnable await = () -> {
            demand = next;
            deliver();
        };
        if (connection.channel.eventLoop().inEventLoop()) await.run();
        else if (!connection.execute(await)) next.completeExceptionally(new RpcException(GrpcStatus.CONTEXT_CANCELED));
        return next;
    }

    @Override
    public void cancel() {
        connection.execute(() -> {
            discard();
            exchange.closeIfDone();
        });
    }

    private void deliver() {
        var next = demand;
        if (next == null || (unread.bytes().isEmpty() && !complete && !discarding)) return;
        demand = null;
        if (failure != null) next.completeExceptionally(failure);
        else if (discarding) next.completeExceptionally(new RpcException(GrpcStatus.CONTEXT_CANCELED));
        else next.complete(unread.bytes().isEmpty() ? Optional.empty() : Optional.of(take()));
    }

    private ByteString take() {
        var bytes = unread.take(unreadBytes());
        if (wholeBytes >= 0) {
            bytes = ByteString.fromArrayUnsafe(collected, 0, collectedBytes).concat(bytes);
            collected = EMPTY;
            collectedBytes = 0;
            wholeBytes = -1;
        }
        unread.clear();
        if (!bytes.isEmpty()) exchange.onConsumed(bytes.length());
        return bytes;
    }

    /**
     * Discards an incomplete body that the handler has not begun to read. Without a reader, the client would wait for
     * flow control forever.
     */
    void discardIfIgnored() {
        if (!complete && !claimed) discard();
    }

    /** Drops the bytes that have arrived and those that will. */
    void discard() {
        discarding = true;
        take();
        deliver();
    }
}

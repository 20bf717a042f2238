package io.actd.grpc.transport;

import io.actd.actors.request.GrpcStatus;
import io.actd.actors.request.PullSource;
import io.actd.actors.request.RpcException;
import io.actd.grpc.limit.RequestBuffer;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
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

/** The bytes of a request that the handler has not read yet. They count as memory of the connection. */
final class RequestBody {
    private final Exchange exchange;
    private final ClientConnection connection;

    private final RequestBuffer unread;
    private boolean complete;
    private boolean discarding;

    /** Whether the handler has run the {@link #source}. The only field that the handler's thread uses. */
    private volatile boolean materialized;

    /** Not null while the handler waits for bytes. */
    private @Nullable CompletableFuture<Optional<ByteString>> demand;

    RequestBody(Exchange exchange, ClientConnection connection) {
        this.exchange = exchange;
        this.connection = connection;
        this.unread = new RequestBuffer(connection.memory);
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

    /** Copies the bytes. False if there is no memory for them. */
    boolean add(ByteBuf bytes, boolean last) {
        int length = bytes.readableBytes();
        if (discarding) {
            exchange.onConsumed(length);
        } else if (length > 0) {
            unread.add(ByteString.fromArrayUnsafe(ByteBufUtil.getBytes(bytes)));
            // The handler takes a complete body at once, unless it reads it as a stream.
            if (!(last && exchange.isNew()) && !unread.tryReserve(0)) return false;
        }
        complete = last;
        deliver();
        return true;
    }

    /** A body that is complete needs no stream. */
    RequestEntity entity(ContentType type) {
        return complete ? HttpEntities.create(type, take()) : HttpEntities.createChunked(type, source());
    }

    /** Reads only on demand, so no stream buffer holds bytes that are not counted. */
    Source<ByteString, NotUsed> source() {
        return PullSource.of(() -> CompletableFuture.completedFuture(this), RequestBody::read, RequestBody::cancel)
                .mapMaterializedValue(notUsed -> {
                    materialized = true;
                    return notUsed;
                });
    }

    private CompletionStage<Optional<ByteString>> read() {
        var next = new CompletableFuture<Optional<ByteString>>();
        boolean open = connection.execute(() -> {
            demand = next;
            deliver();
        });
        return open ? next : CompletableFuture.failedFuture(new RpcException(GrpcStatus.CONTEXT_CANCELED));
    }

    private void cancel() {
        connection.execute(() -> {
            discard();
            exchange.closeIfDone();
        });
    }

    private void deliver() {
        var next = demand;
        if (next == null || (unread.bytes().isEmpty() && !complete && !discarding)) return;
        demand = null;
        if (discarding) next.completeExceptionally(new RpcException(GrpcStatus.CONTEXT_CANCELED));
        else next.complete(unread.bytes().isEmpty() ? Optional.empty() : Optional.of(take()));
    }

    private ByteString take() {
        var bytes = unread.take(unreadBytes());
        unread.clear();
        if (!bytes.isEmpty()) exchange.onConsumed(bytes.length());
        return bytes;
    }

    /** Without a reader, the client would wait for flow control forever. */
    void discardIfIgnored() {
        if (!complete && !materialized) discard();
    }

    /** Drops the bytes that have arrived and those that will. */
    void discard() {
        discarding = true;
        take();
        deliver();
    }
}

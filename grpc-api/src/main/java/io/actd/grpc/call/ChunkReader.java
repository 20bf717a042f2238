package io.actd.grpc.call;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.pekko.http.javadsl.model.AttributeKey;
import org.apache.pekko.http.javadsl.model.HttpEntity;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.stream.Materializer;
import org.apache.pekko.stream.javadsl.Sink;
import org.apache.pekko.util.ByteString;

/** Reads the body of a request on demand. With actd's transport, that needs no Pekko stream. */
public interface ChunkReader {
    /** The attribute of a gRPC request whose body is incomplete. It takes the place of the entity. */
    AttributeKey<ChunkReader> ATTRIBUTE = AttributeKey.create("chunk-reader", ChunkReader.class);

    /** Reads the next bytes, and completes empty at the end of the body. Only one read may be pending. */
    CompletionStage<Optional<ByteString>> read();

    /** Drops the rest of the body, which may reset its stream. */
    void cancel();

    /** Returns the reader of a request. Call it once. */
    static ChunkReader of(HttpRequest request, Materializer materializer) {
        var direct = request.getAttribute(ATTRIBUTE);
        if (direct.isPresent()) return direct.get();
        if (request.entity() instanceof HttpEntity.Strict strict) return ofComplete(strict.getData());
        var queue = request.entity().getDataBytes().runWith(Sink.queue(), materializer);
        return new ChunkReader() {
            @Override
            public CompletionStage<Optional<ByteString>> read() {
                return queue.pull();
            }

            @Override
            public void cancel() {
                queue.cancel();
            }
        };
    }

    private static ChunkReader ofComplete(ByteString body) {
        var unread = new AtomicReference<>(Optional.of(body));
        return new ChunkReader() {
            @Override
            public CompletionStage<Optional<ByteString>> read() {
                return CompletableFuture.completedFuture(unread.getAndSet(Optional.empty()));
            }

            @Override
            public void cancel() {}
        };
    }
}

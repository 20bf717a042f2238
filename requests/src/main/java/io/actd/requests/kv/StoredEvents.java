package io.actd.requests.kv;

import com.github.benmanes.caffeine.cache.Caffeine;
import com.google.protobuf.Message;
import io.actd.actors.watch.DeferredWatchResponse;
import io.actd.persistence.backend.BackendClosedException;
import io.actd.persistence.mvcc.read.Encoding;
import io.actd.persistence.mvcc.read.ReadCompactedException;
import io.actd.protocol.EtcdError;
import io.actd.requests.Call;
import io.actd.requests.ResponseBody;
import io.actd.requests.ResponseFormat;
import io.actd.requests.ResponseSink;
import io.actd.requests.RpcException;
import io.actd.requests.Shared;
import io.actd.requests.WriteLoop;
import java.lang.ref.SoftReference;
import java.util.ArrayList;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A large watch response, which is read from the store and handed to its connection in parts of {@link #CHUNK_BYTES}.
 *
 * <p>A client that stops reading a {@link DeferredWatchResponse} holds one part, even in the middle of a large value:
 * the encoded event is only softly reachable, and is read again if the garbage collector has cleared it. Streams that
 * send the same event at the same time share its encoding.
 */
record StoredEvents(DeferredWatchResponse response, Call call) implements ResponseBody.Streamed {
    private record EventId(ResponseFormat encoding, long revision, int sub, boolean hasPrevKv) {}

    private static final Shared<Map<EventId, byte[]>> LARGE_EVENTS = new Shared<>(processor -> Caffeine.newBuilder()
            .executor(Runnable::run)
            .weakValues()
            .<EventId, byte[]>build()
            .asMap());

    @Override
    public Message message() {
        return response.head();
    }

    @Override
    public int sizeBytes() {
        return Math.toIntExact(response.sizeBytes());
    }

    @Override
    public Message readAll() {
        return response.readAll();
    }

    /**
     * Reads the events from the store, and writes them to the sink. A chunk or a frame begins with its length, so a
     * format that needs one has the response encoded twice.
     */
    @Override
    public CompletableFuture<Void> writeTo(ResponseSink sink, ResponseFormat format) {
        if (!format.needsChunkPerMessage()) return forEachPart(format, part -> sink.write(part, 0));
        var remaining = new AtomicLong();
        return forEachPart(format, part -> {
                    remaining.addAndGet(part.length());
                    return CompletableFuture.completedFuture(null);
                })
                .thenCompose(
                        measured -> forEachPart(format, part -> sink.write(part, remaining.addAndGet(-part.length()))));
    }

    private CompletableFuture<Void> forEachPart(
            ResponseFormat format, Function<Encoding, CompletableFuture<Void>> write) {
        var cursor = new Cursor(format);
        return WriteLoop.run(call, null, () -> {
            var part = cursor.next();
            return part == null ? null : write.apply(part);
        });
    }

    /** How far one response is sent. One thread at a time. */
    private final class Cursor {
        private final ResponseFormat encoding;
        /** The bytes that precede the next chunk. */
        private byte[] prefix;

        private int position;
        private int nextPosition;
        /** The encoding of the chunk at {@link #position}, and how much of it is sent. */
        private SoftReference<byte[]> encoded = new SoftReference<>(null);

        private int offset;

        Cursor(ResponseFormat encoding) {
            this.encoding = encoding;
            this.prefix = encoding.begin(response.head(), sizeBytes());
            this.position = response.start();
        }

        /** Returns the next part; null at the end. Blocking I/O. */
        @Nullable
        Encoding next() {
            byte[] bytes = encoded.get();
            while (bytes == null && position != DeferredWatchResponse.END) bytes = read();
            if (bytes == null) return null;
            int length = Math.min(CHUNK_BYTES, bytes.length - offset);
            var part = new ArrayList<Encoding>();
            if (offset == 0) part.add(Encoding.of(prefix));
            part.add(Encoding.of(bytes, offset, length));
            offset += length;
            if (offset == bytes.length) {
                prefix = encoding.separator();
                position = nextPosition;
                offset = 0;
                encoded.clear();
            }
            if (position == DeferredWatchResponse.END) part.add(Encoding.of(encoding.end()));
            return Encoding.concat(part);
        }

        /**
         * Reads and encodes the next chunk. Returns null if the chunk has no event, in which case it is skipped. The
         * last chunk always has one.
         */
        private byte @Nullable [] read() {
            DeferredWatchResponse.Chunk chunk;
            try {
                chunk = response.read(position, CHUNK_BYTES);
            } catch (ReadCompactedException | BackendClosedException e) {
                throw new RpcException(EtcdError.WATCH_INTERRUPTED);
            }
            nextPosition = chunk.next();
            if (chunk.events().isEmpty()) {
                position = nextPosition;
                return null;
            }
            byte[] bytes = encode(chunk);
            encoded = new SoftReference<>(bytes);
            return bytes;
        }

        private byte[] encode(DeferredWatchResponse.Chunk chunk) {
            var first = chunk.events().getFirst();
            if (first.getSerializedSize() <= CHUNK_BYTES) return encoding.events(chunk.events());
            var id = new EventId(encoding, first.getKv().getModRevision(), chunk.sub(), first.hasPrevKv());
            return LARGE_EVENTS.get(call).computeIfAbsent(id, same -> encoding.events(chunk.events()));
        }
    }
}

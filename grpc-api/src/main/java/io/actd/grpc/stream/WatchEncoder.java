package io.actd.grpc.stream;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.actd.actors.watch.DeferredWatchResponse;
import io.actd.grpc.call.RpcException;
import io.actd.grpc.call.StreamEncoding;
import io.actd.grpc.call.StreamMessage;
import io.actd.persistence.backend.BackendClosedException;
import io.actd.persistence.mvcc.ReadCompactedException;
import io.actd.protocol.EtcdError;
import java.lang.ref.SoftReference;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.apache.pekko.japi.Pair;
import org.apache.pekko.stream.javadsl.Source;
import org.apache.pekko.util.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * Hands large watch responses to their connections in parts of {@link #PART_BYTES}. Thread-safe.
 *
 * <p>A client that stops reading a {@link DeferredWatchResponse} holds one part, even in the middle of a large value: the encoded event
 * is only softly reachable, and is read again if the garbage collector has cleared it. Streams that send the same event at the same
 * time share its encoding.
 */
final class WatchEncoder {
    private static final int PART_BYTES = StreamMessage.PART_BYTES;

    private record EventId(StreamEncoding encoding, long revision, int sub, boolean hasPrevKv) {}

    private final Cache<EventId, byte[]> largeEvents =
            Caffeine.newBuilder().weakValues().executor(Runnable::run).build();
    private final Executor reads;

    /** @param reads runs the reads of the store */
    WatchEncoder(Executor reads) {
        this.reads = reads;
    }

    StreamMessage.InParts of(DeferredWatchResponse response) {
        int size = Math.toIntExact(response.sizeBytes());
        return new StreamMessage.InParts(
                size,
                encoding -> Source.unfoldAsync(
                        new Cursor(response, encoding, encoding.begin(response.head(), size)),
                        cursor -> CompletableFuture.supplyAsync(
                                () -> Optional.ofNullable(cursor.next()).map(part -> Pair.create(cursor, part)),
                                reads)));
    }

    /** How far one response is sent. One thread at a time. */
    private final class Cursor {
        private final DeferredWatchResponse response;
        private final StreamEncoding encoding;
        /** The bytes that precede the next chunk. */
        private ByteString prefix;

        private int position;
        private int nextPosition;
        /** The encoding of the chunk at {@link #position}, and how much of it is sent. */
        private SoftReference<byte[]> encoded = new SoftReference<>(null);

        private int offset;

        Cursor(DeferredWatchResponse response, StreamEncoding encoding, ByteString begin) {
            this.response = response;
            this.encoding = encoding;
            this.prefix = begin;
            this.position = response.start();
        }

        /** The next part; null at the end. Blocking I/O. */
        @Nullable
        ByteString next() {
            byte[] bytes = encoded.get();
            while (bytes == null && position != DeferredWatchResponse.END) bytes = read();
            if (bytes == null) return null;
            int length = Math.min(PART_BYTES, bytes.length - offset);
            var part = ByteString.fromArray(bytes, offset, length);
            if (offset == 0) part = prefix.concat(part);
            offset += length;
            if (offset < bytes.length) return part;
            prefix = encoding.separator();
            position = nextPosition;
            offset = 0;
            encoded.clear();
            return position == DeferredWatchResponse.END ? part.concat(encoding.end()) : part;
        }

        /** Returns null if the chunk has no event, in which case it is skipped. The last chunk always has one. */
        private byte @Nullable [] read() {
            DeferredWatchResponse.Chunk chunk;
            try {
                chunk = response.read(position, PART_BYTES);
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
            if (first.getSerializedSize() <= PART_BYTES) return encoding.events(chunk.events());
            var id = new EventId(encoding, first.getKv().getModRevision(), chunk.sub(), first.hasPrevKv());
            return largeEvents.get(id, same -> encoding.events(chunk.events()));
        }
    }
}

package io.actd.requests;

import io.actd.persistence.mvcc.read.Encoding;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;

/**
 * Writes the responses of one stream to its connection, as fast as the client reads them. Small responses share a
 * buffer if the format allows it. A large one takes several, so that a client which does not read holds no second copy
 * of it. One batch at a time.
 */
public final class ResponseWriter {
    /** A buffer ends with the part that makes it this large. */
    public static final int BUFFER_BYTES = 64 << 10;

    private final ResponseSink sink;
    private final ResponseFormat format;
    private final Executor pool;

    // What is left of the batch: the parts of the response that is being written, and the responses after it. Guarded
    // by this.
    private final Queue<Encoding> parts = new ArrayDeque<>(0);
    private final Queue<ResponseBody> responses = new ArrayDeque<>(0);
    private boolean closed;

    /**
     * Creates the writer of one stream.
     *
     * @param pool continues a batch after the client has read
     */
    public ResponseWriter(ResponseSink sink, ResponseFormat format, Executor pool) {
        this.sink = sink;
        this.format = format;
        this.pool = pool;
    }

    /** Splits bytes into parts of {@link ResponseBody#CHUNK_BYTES}, without copying them. */
    public static List<Encoding> split(byte[] bytes) {
        var parts = new ArrayList<Encoding>(1);
        for (int at = 0; at < bytes.length; at += ResponseBody.CHUNK_BYTES) {
            parts.add(Encoding.of(bytes, at, Math.min(ResponseBody.CHUNK_BYTES, bytes.length - at)));
        }
        return parts;
    }

    /**
     * Drops the unwritten responses. No budget accounts for the responses of a call that has ended, so they must not
     * wait for a client that does not read.
     */
    public synchronized void close() {
        closed = true;
        parts.clear();
        responses.clear();
    }

    /**
     * Writes responses in order. The future completes when the next batch may follow, and fails if the client has gone
     * or the store cannot be read.
     *
     * @param batch responses that are in memory, or a single one that is {@link ResponseBody.Streamed}
     */
    public synchronized CompletableFuture<Void> write(List<ResponseBody> batch) {
        if (batch.getFirst() instanceof ResponseBody.Streamed stored) return stored.writeTo(sink, format);
        if (!closed) responses.addAll(batch);
        return writeRest();
    }

    private synchronized CompletableFuture<Void> writeRest() {
        if (closed) return CompletableFuture.failedFuture(new RpcException(GrpcStatus.CONTEXT_CANCELED));
        while (true) {
            var written = writeBuffer();
            if (parts.isEmpty() && responses.isEmpty()) return written;
            // The future completes on an event loop, which is no place to encode a large response.
            if (written.state() != Future.State.SUCCESS) {
                return written.thenComposeAsync(done -> writeRest(), pool);
            }
        }
    }

    private CompletableFuture<Void> writeBuffer() {
        boolean chunkPerMessage = format.needsChunkPerMessage();
        var buffer = new ArrayList<Encoding>();
        int bytes = 0;
        do {
            if (parts.isEmpty()) parts.addAll(encode(responses.remove()));
            buffer.add(parts.remove());
            bytes += buffer.getLast().length();
        } while (bytes < BUFFER_BYTES && (!parts.isEmpty() || (!responses.isEmpty() && !chunkPerMessage)));
        long remainingBytes =
                chunkPerMessage ? parts.stream().mapToLong(Encoding::length).sum() : 0;
        return sink.write(Encoding.concat(buffer), remainingBytes);
    }

    /**
     * Encodes a response, in a single part if it is small. If the call fails within a message, the client sees a broken
     * one instead of the status.
     */
    private List<Encoding> encode(ResponseBody response) {
        var encoded = response.encode(format);
        return response.sizeBytes() <= BUFFER_BYTES ? List.of(Encoding.concat(encoded)) : encoded;
    }
}

package io.actd.requests;

import io.actd.persistence.mvcc.Encoding;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.NotUsed;
import org.apache.pekko.stream.Materializer;
import org.apache.pekko.stream.javadsl.Source;

/**
 * Writes the responses of one stream to its connection, as fast as the client reads them. Small responses share a buffer if the format
 * allows it. A large one takes several, so that a client which does not read holds no second copy of it. One batch at a time.
 */
public final class ResponseWriter {
    /** A buffer ends with the part that makes it this large. */
    private static final int BUFFER_BYTES = 64 << 10;

    private final ResponseSink sink;
    private final ResponseFormat format;
    private final Materializer materializer;

    /** The rest of the response that is being written. */
    private final Queue<Encoding> parts = new ArrayDeque<>(0);

    /** Creates the writer of one stream. */
    public ResponseWriter(ResponseSink sink, ResponseFormat format, Materializer materializer) {
        this.sink = sink;
        this.format = format;
        this.materializer = materializer;
    }

    /** Splits bytes into parts of {@link ResponseBody#CHUNK_BYTES}, without copying them. */
    public static List<Encoding> split(byte[] bytes) {
        var parts = new ArrayList<Encoding>(1);
        for (int at = 0; at < bytes.length; at += ResponseBody.CHUNK_BYTES)
            parts.add(Encoding.of(bytes, at, Math.min(ResponseBody.CHUNK_BYTES, bytes.length - at)));
        return parts;
    }

    /** Returns a source that writes all these responses, and emits nothing. */
    public Source<Void, NotUsed> writeAll(Source<ResponseBody, NotUsed> responses) {
        return responses.mapAsync(1, response -> write(List.of(response)));
    }

    /**
     * Writes responses in order. The future completes when the next batch may follow, and fails if the client has gone or the store
     * cannot be read.
     *
     * @param batch responses that are in memory, or a single one that is {@link ResponseBody.Streamed}
     */
    public CompletableFuture<Void> write(List<ResponseBody> batch) {
        return batch.getFirst() instanceof ResponseBody.Streamed stored
                ? stored.writeTo(sink, format)
                        .run(materializer)
                        .<Void>thenApply(done -> null)
                        .toCompletableFuture()
                : writeRest(batch.iterator());
    }

    private CompletableFuture<Void> writeRest(Iterator<ResponseBody> responses) {
        while (true) {
            var written = writeBuffer(responses);
            if (parts.isEmpty() && !responses.hasNext()) return written;
            // The future completes on an event loop, which is no place to encode a large response.
            if (written.state() != CompletableFuture.State.SUCCESS)
                return written.thenComposeAsync(done -> writeRest(responses), materializer.executionContext());
        }
    }

    private CompletableFuture<Void> writeBuffer(Iterator<ResponseBody> responses) {
        var buffer = new ArrayList<Encoding>();
        int bytes = 0;
        do {
            if (parts.isEmpty()) parts.addAll(responses.next().encode(format));
            buffer.add(parts.remove());
            bytes += buffer.getLast().length();
        } while (bytes < BUFFER_BYTES && (!parts.isEmpty() || (responses.hasNext() && !format.needsChunkPerMessage())));
        long remainingBytes = 0;
        if (format.needsChunkPerMessage()) for (var part : parts) remainingBytes += part.length();
        return sink.write(Encoding.concat(buffer), remainingBytes);
    }
}

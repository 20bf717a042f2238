package io.actd.grpc.rpc;

import io.actd.persistence.mvcc.Encoding;
import io.actd.requests.ResponseBody;
import io.actd.requests.ResponseFormat;
import io.actd.requests.ResponseSink;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.stream.Materializer;

/** Encodes the responses of one stream directly in the buffers of its connection, and those of one batch in the same buffer. */
final class FrameWriter {
    /** A larger message is written in parts, so that a client which does not read holds no second copy of it. */
    private static final int MAX_MESSAGE_BYTES = 160 << 10;

    private static final int MAX_BATCH_BYTES = 64 << 10;
    private static final CompletableFuture<Void> CONTINUE = CompletableFuture.completedFuture(null);

    private final ResponseSink sink;
    private final ResponseFormat format;
    private final Materializer materializer;
    private final List<Encoding> batch = new ArrayList<>();
    private int batchBytes;

    FrameWriter(ResponseSink sink, ResponseFormat format, Materializer materializer) {
        this.sink = sink;
        this.format = format;
        this.materializer = materializer;
    }

    /** The next response may be written when the stage has completed. */
    CompletionStage<Void> write(ResponseBody response) {
        int bytes = response.sizeBytes();
        if (response.isStreamed() || bytes > MAX_MESSAGE_BYTES) {
            return flush().thenCompose(flushed -> response.writeTo(sink, format).run(materializer))
                    .thenAccept(done -> {});
        }
        batch.add(new Encoding(
                FrameValidator.PREFIX_BYTES, buffer -> buffer.put((byte) 0).putInt(bytes)));
        batch.add(response.encoding());
        batchBytes += bytes;
        return response.isLastOfBatch() || batchBytes >= MAX_BATCH_BYTES ? flush() : CONTINUE;
    }

    private CompletableFuture<Void> flush() {
        var written = sink.write(Encoding.concat(batch));
        batch.clear();
        batchBytes = 0;
        return written;
    }
}

package io.actd.requests;

import com.google.protobuf.Message;
import io.actd.persistence.environment.UncheckedIo;
import io.actd.statemachine.range.ResponseReader;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;

/** The response to a unary call, read from the store while it is sent. */
record StoredBody(ResponseReader reader, int sizeBytes, Runnable release, Call call) implements ResponseBody.Streamed {
    private static final int CHUNKS_PER_TASK = 3;

    /**
     * Measures the response, reserves the memory for its chunks, and then takes ownership of the reader. Blocking I/O.
     */
    static ResponseBody of(ResponseReader reader, Call call) {
        long size = reader.prepare();
        if (size > Integer.MAX_VALUE) {
            var text = "grpc: trying to send message larger than max (" + size + " vs. " + Integer.MAX_VALUE + ")";
            throw new RpcException(new GrpcStatus(GrpcStatus.RESOURCE_EXHAUSTED, text));
        }
        return new StoredBody(reader, (int) size, new Release(reader::close), call);
    }

    @Override
    public Message message() {
        return reader.skeleton();
    }

    /**
     * Reads the response chunk by chunk, and writes it to the sink. Over gRPC, this copies each record once, from the
     * cache to the connection.
     */
    @Override
    public CompletableFuture<Void> writeTo(ResponseSink sink, ResponseFormat format) {
        var transcoder = format.transcoder(message().getDescriptorForType(), sizeBytes);
        WriteLoop.Step step = () -> {
            for (int count = 1; ; count++) {
                var chunk = reader.next();
                if (chunk == null) return null;
                var written = sink.write(transcoder.apply(chunk), 0);
                if (count == CHUNKS_PER_TASK || written.state() != Future.State.SUCCESS) return written;
            }
        };
        return WriteLoop.run(call, PullSource.STALL_TIMEOUT, step).handle((done, failure) -> {
            release.run();
            if (failure != null) throw call.responseError(failure);
            return null;
        });
    }

    @Override
    public Message readAll() {
        var bytes = ByteBuffer.allocate(sizeBytes);
        for (var chunk = reader.next(); chunk != null; chunk = reader.next()) chunk.writeTo(bytes);
        return UncheckedIo.get(() -> message().getParserForType().parseFrom(bytes.array()));
    }
}

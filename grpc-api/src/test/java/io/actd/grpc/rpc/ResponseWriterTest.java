package io.actd.grpc.rpc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.protobuf.ByteString;
import io.actd.protocol.api.SnapshotResponse;
import io.actd.requests.ResponseBody;
import io.actd.requests.ResponseWriter;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Writes 100 gRPC frames of 1 KiB to a client that reads only when the test lets it. */
@Timeout(60)
class ResponseWriterTest {
    private static final List<ResponseBody> BATCH = Collections.nCopies(
            100,
            ResponseBody.of(SnapshotResponse.newBuilder()
                    .setBlob(ByteString.copyFrom(new byte[1016]))
                    .build()));

    private final List<Integer> writes = new CopyOnWriteArrayList<>();
    private final CompletableFuture<Void> clientReads = new CompletableFuture<>();
    private final ResponseWriter writer = new ResponseWriter(
            (bytes, remainingBytes) -> {
                writes.add(bytes.toByteArray().length);
                return clientReads;
            },
            GrpcFrames.INSTANCE,
            Runnable::run);

    @Test
    void clientStalls_getsOneBufferUntilItReads() {
        var written = writer.write(BATCH);
        assertEquals(List.of(64 << 10), writes);
        assertFalse(written.isDone());

        clientReads.complete(null);

        written.join();
        assertEquals(List.of(64 << 10, 36 << 10), writes);
    }

    /** The status of a failed call may follow any buffer, and a client cannot read it in the middle of a message. */
    @Test
    void smallResponseExceedsTheBuffer_isNotSplit() {
        var almostFull = ResponseBody.of(SnapshotResponse.newBuilder()
                .setBlob(ByteString.copyFrom(new byte[(64 << 10) - 10]))
                .build());

        writer.write(List.of(almostFull, BATCH.getFirst()));

        assertEquals(List.of((64 << 10) - 1 + 1024), writes);
    }

    @Test
    void callFailsWhileClientStalls_restOfTheBatchIsDropped() {
        var written = writer.write(BATCH);

        writer.close();
        clientReads.complete(null);

        assertThrows(CompletionException.class, written::join);
        assertEquals(List.of(64 << 10), writes);
    }
}

package io.actd.grpc;

import static io.actd.grpc.TestServer.bytes;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RangeStreamResponse;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.Status;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A RangeStream whose revision is compacted while it is under way. */
@Tag("slow")
class CompactedRangeStreamTest {
    private static final int KEY_VALUES = 500;
    private static final int READ_BEFORE_COMPACTION = 10;
    private static final ByteString VALUE = ByteString.copyFrom(new byte[100_000]);

    /** Reads only as many responses as the test requests. */
    private static final class Reader extends ClientCall.Listener<RangeStreamResponse> {
        final Semaphore responses = new Semaphore(0);
        final CompletableFuture<Status> terminated = new CompletableFuture<>();
        final AtomicInteger keyValues = new AtomicInteger();

        @Override
        public void onMessage(RangeStreamResponse response) {
            keyValues.addAndGet(response.getRangeResponse().getKvsCount());
            responses.release();
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            terminated.complete(status);
        }
    }

    @Test
    void compactedMidway_someChunksThenCompacted(@TempDir Path dir) throws Exception { // spec RS-5
        try (var server = TestServer.start(dir)) {
            var calls = new TestCalls(server);
            // More than client and server together buffer while the client does not read.
            for (int i = 0; i < KEY_VALUES; i++) {
                calls.put(PutRequest.newBuilder()
                        .setKey(bytes("k" + i))
                        .setValue(VALUE)
                        .build());
            }
            var all = RangeRequest.newBuilder()
                    .setKey(bytes("k"))
                    .setRangeEnd(bytes("l"))
                    .build();
            var call = server.channel()
                    .newCall(
                            TestServer.method(
                                    MethodType.SERVER_STREAMING,
                                    "etcdserverpb.KV/RangeStream",
                                    all,
                                    RangeStreamResponse.getDefaultInstance()),
                            CallOptions.DEFAULT);
            var reader = new Reader();
            call.start(reader, new Metadata());
            call.sendMessage(all);
            call.halfClose();
            while (reader.keyValues.get() < READ_BEFORE_COMPACTION) {
                call.request(1);
                assertTrue(reader.responses.tryAcquire(60, TimeUnit.SECONDS), reader.terminated::toString);
            }
            var later = calls.put("k0", "newer").getHeader().getRevision();
            calls.compact(later, true);

            call.request(KEY_VALUES);
            var status = reader.terminated.get(60, TimeUnit.SECONDS);
            assertEquals(Status.Code.OUT_OF_RANGE, status.getCode());
            assertEquals("etcdserver: mvcc: required revision has been compacted", status.getDescription());
            assertTrue(reader.keyValues.get() < KEY_VALUES, () -> reader.keyValues + " key-values");
        }
    }
}

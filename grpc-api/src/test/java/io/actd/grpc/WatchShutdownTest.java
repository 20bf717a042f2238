package io.actd.grpc;

import static io.actd.grpc.TestServer.bytes;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.grpc.config.ApiExtensions;
import io.actd.protocol.api.CompactionRequest;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.WatchCreateRequest;
import io.actd.protocol.api.WatchGrpc;
import io.actd.protocol.api.WatchRequest;
import io.actd.protocol.api.WatchResponse;
import io.actd.requests.Call;
import io.actd.requests.CallContext;
import io.actd.requests.CallListener;
import io.actd.requests.RpcMethod;
import io.actd.requests.service.RpcMethods;
import io.grpc.CallOptions;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** etcd's client resumes a watch after UNAVAILABLE, and gives it up after CANCELLED. */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class WatchShutdownTest {
    @Test
    void eventArrivesWhileTheMemberStops_streamFailsAsUnavailable(@TempDir Path dir) throws Exception {
        var watchCall = new CompletableFuture<Call>();
        var listener = new CallListener() {
            @Override
            public CompletionStage<?> admit(RpcMethod<?> method, CallContext call) {
                if (method.equals(RpcMethods.WATCH)) watchCall.complete((Call) call);
                return null;
            }
        };
        var options = new TestServer.Options();
        options.api.extensions = new ApiExtensions(RpcMethods.with(List.of()), List.of(listener), List.of());
        try (var server = TestServer.start(dir, options)) {
            var created = new CompletableFuture<WatchResponse>();
            var status = new CompletableFuture<Status>();
            var requests = WatchGrpc.newStub(server.channel()).watch(new StreamObserver<>() {
                @Override
                public void onNext(WatchResponse response) {
                    created.complete(response);
                }

                @Override
                public void onError(Throwable failure) {
                    status.complete(Status.fromThrowable(failure));
                }

                @Override
                public void onCompleted() {
                    status.complete(Status.OK);
                }
            });
            requests.onNext(WatchRequest.newBuilder()
                    .setCreateRequest(WatchCreateRequest.newBuilder().setKey(bytes("k")))
                    .build());
            assertTrue(created.get().getCreated());
            // The latest action runs first, so the watch actor learns of the end of the call before its stream does.
            watchCall.get().onClose(() -> {
                new TestCalls(server).put("k", "v");
                status.join();
            });

            server.processor().stop();

            assertEquals(Status.Code.UNAVAILABLE, status.get().getCode());
        }
    }

    @Test
    void memberStopsAfterACompaction_onlyWatchesThatAskedGetProgress(@TempDir Path dir) throws Exception { // spec W-38
        try (var server = TestServer.start(dir, new TestServer.Options())) {
            var stream = ClientCalls.blockingBidiStreamingCall(
                    server.channel(), WatchGrpc.getWatchMethod(), CallOptions.DEFAULT);
            for (boolean progress : List.of(false, true)) {
                var create =
                        WatchCreateRequest.newBuilder().setKey(bytes("quiet")).setProgressNotify(progress);
                stream.write(WatchRequest.newBuilder().setCreateRequest(create).build());
                assertTrue(stream.read().getCreated());
            }
            new TestCalls(server).put("other", "v");

            KVGrpc.newBlockingStub(server.channel())
                    .compact(CompactionRequest.newBuilder().setRevision(2).build());
            assertProgress(1, stream.read());
            server.processor().stop();

            assertEquals(
                    Status.Code.UNAVAILABLE,
                    assertThrows(StatusException.class, stream::read)
                            .getStatus()
                            .getCode());
        }
    }

    private static void assertProgress(long watchId, WatchResponse response) {
        assertEquals(watchId, response.getWatchId());
        assertEquals(2, response.getHeader().getRevision());
    }
}

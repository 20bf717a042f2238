package io.actd.node.aot;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.actd.protocol.api.ClusterGrpc;
import io.actd.protocol.api.MaintenanceGrpc;
import io.actd.protocol.api.MemberAddRequest;
import io.actd.protocol.api.MoveLeaderRequest;
import io.actd.protocol.api.WatchCreateRequest;
import io.actd.protocol.api.WatchGrpc;
import io.actd.protocol.api.WatchRequest;
import io.actd.protocol.api.WatchResponse;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * A gRPC client that sends the training workload to one member. Failures are thrown as {@link IllegalStateException}.
 */
final class TrainingClient implements AutoCloseable {
    private final ManagedChannel channel;
    private final TrainingDeadline deadline;

    TrainingClient(String address, TrainingDeadline deadline) {
        this.channel = NettyChannelBuilder.forTarget(address)
                .usePlaintext()
                .directExecutor()
                .build();
        this.deadline = deadline;
    }

    /** Watches the range [{@code key}, {@code end}) until the connection closes. */
    void watch(String key, String end) {
        watch(key, end, 0, new ClientCall.Listener<>() {});
    }

    /** Like {@link #watch(String, String)}, but from revision 1. Blocks until {@code events} events have arrived. */
    void watchHistory(String key, String end, int events) throws InterruptedException {
        var missing = new AtomicInteger(events);
        var closeStatus = new AtomicReference<@Nullable Status>();
        watch(key, end, 1, new ClientCall.Listener<>() {
            @Override
            public void onMessage(WatchResponse response) {
                missing.addAndGet(-response.getEventsCount());
            }

            @Override
            public void onClose(Status status, Metadata trailers) {
                closeStatus.set(status);
            }
        });
        deadline.await("watch catch-up", () -> missing.get() <= 0 || closeStatus.get() != null);
        if (missing.get() > 0) throw new IllegalStateException("watch was closed: " + closeStatus.get());
    }

    private void watch(String key, String end, long startRevision, ClientCall.Listener<WatchResponse> listener) {
        var call = channel.newCall(WatchGrpc.getWatchMethod(), CallOptions.DEFAULT);
        call.start(listener, new Metadata());
        call.request(Integer.MAX_VALUE);
        call.sendMessage(WatchRequest.newBuilder()
                .setCreateRequest(WatchCreateRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8(key))
                        .setRangeEnd(ByteString.copyFromUtf8(end))
                        .setStartRevision(startRevision))
                .build());
    }

    /** Adds a voting member and returns its ID. */
    long addMember(String peerUrl) throws InterruptedException {
        var request = MemberAddRequest.newBuilder().addPeerURLs(peerUrl).build();
        return call(ClusterGrpc.getMemberAddMethod(), number -> request, 1, 1)
                .getMember()
                .getID();
    }

    /** Asks this member, which must be the leader, to transfer leadership. */
    void moveLeader(long to) throws InterruptedException {
        var request = MoveLeaderRequest.newBuilder().setTargetID(to).build();
        call(MaintenanceGrpc.getMoveLeaderMethod(), number -> request, 1, 1);
    }

    /** Sends {@code count} requests, {@code inFlight} at a time, waits for all responses and returns the last one. */
    <Q extends Message, A extends Message> A call(
            MethodDescriptor<Q, A> method, IntFunction<Q> request, int count, int inFlight)
            throws InterruptedException {
        var series = new CallBatch<>(method, request, count);
        for (int i = 0; i < inFlight; i++) series.next();
        return series.await();
    }

    private final class CallBatch<Q extends Message, A extends Message> {
        private final MethodDescriptor<Q, A> method;
        private final IntFunction<Q> request;
        private final int count;
        private final AtomicInteger sent = new AtomicInteger();
        private final CountDownLatch responses;
        private final AtomicReference<@Nullable A> lastResponse = new AtomicReference<>();
        private volatile @Nullable Status failure;

        CallBatch(MethodDescriptor<Q, A> method, IntFunction<Q> request, int count) {
            this.method = method;
            this.request = request;
            this.count = count;
            this.responses = new CountDownLatch(count);
        }

        void next() {
            int number = sent.getAndIncrement();
            if (number >= count) return;
            var call = channel.newCall(method, CallOptions.DEFAULT.withWaitForReady());
            call.start(
                    new ClientCall.Listener<>() {
                        @Override
                        public void onMessage(A response) {
                            lastResponse.set(response);
                        }

                        @Override
                        public void onClose(Status status, Metadata trailers) {
                            if (status.isOk()) {
                                responses.countDown();
                                next();
                            } else {
                                failure = status;
                                while (responses.getCount() > 0) responses.countDown();
                            }
                        }
                    },
                    new Metadata());
            call.request(2);
            call.sendMessage(request.apply(number));
            call.halfClose();
        }

        A await() throws InterruptedException {
            boolean inTime = responses.await(deadline.nanosLeft(), TimeUnit.NANOSECONDS);
            var response = lastResponse.get();
            if (!inTime || failure != null || response == null)
                throw new IllegalStateException(method.getFullMethodName() + " failed or timed out: " + failure);
            return response;
        }
    }

    @Override
    public void close() {
        channel.shutdownNow();
    }
}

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
        var ended = new AtomicReference<@Nullable Status>();
        watch(key, end, 1, new ClientCall.Listener<>() {
            @Override
            public void onMessage(WatchResponse answer) {
                missing.addAndGet(-answer.getEventsCount());
            }

            @Override
            public void onClose(Status status, Metadata trailers) {
                ended.set(status);
            }
        });
        deadline.await("watch catch-up", () -> missing.get() <= 0 || ended.get() != null);
        if (missing.get() > 0) throw new IllegalStateException("watch was closed: " + ended.get());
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
        return ask(ClusterGrpc.getMemberAddMethod(), number -> request, 1, 1)
                .getMember()
                .getID();
    }

    /** Asks this member, which must be the leader, to transfer leadership. */
    void moveLeader(long to) throws InterruptedException {
        var request = MoveLeaderRequest.newBuilder().setTargetID(to).build();
        ask(MaintenanceGrpc.getMoveLeaderMethod(), number -> request, 1, 1);
    }

    /** Sends {@code howMany} requests, {@code inFlight} at a time, waits for all responses and returns the last one. */
    <Q extends Message, A extends Message> A ask(
            MethodDescriptor<Q, A> method, IntFunction<Q> request, int howMany, int inFlight)
            throws InterruptedException {
        var series = new Series<>(method, request, howMany);
        for (int i = 0; i < inFlight; i++) series.next();
        return series.await();
    }

    private final class Series<Q extends Message, A extends Message> {
        private final MethodDescriptor<Q, A> method;
        private final IntFunction<Q> request;
        private final int howMany;
        private final AtomicInteger sent = new AtomicInteger();
        private final CountDownLatch answered;
        private final AtomicReference<@Nullable A> lastAnswer = new AtomicReference<>();
        private volatile @Nullable Status failure;

        Series(MethodDescriptor<Q, A> method, IntFunction<Q> request, int howMany) {
            this.method = method;
            this.request = request;
            this.howMany = howMany;
            this.answered = new CountDownLatch(howMany);
        }

        void next() {
            int number = sent.getAndIncrement();
            if (number >= howMany) return;
            var call = channel.newCall(method, CallOptions.DEFAULT.withWaitForReady());
            call.start(
                    new ClientCall.Listener<>() {
                        @Override
                        public void onMessage(A answer) {
                            lastAnswer.set(answer);
                        }

                        @Override
                        public void onClose(Status status, Metadata trailers) {
                            if (status.isOk()) {
                                answered.countDown();
                                next();
                            } else {
                                failure = status;
                                while (answered.getCount() > 0) answered.countDown();
                            }
                        }
                    },
                    new Metadata());
            call.request(2);
            call.sendMessage(request.apply(number));
            call.halfClose();
        }

        A await() throws InterruptedException {
            boolean inTime = answered.await(deadline.nanosLeft(), TimeUnit.NANOSECONDS);
            var answer = lastAnswer.get();
            if (!inTime || failure != null || answer == null)
                throw new IllegalStateException(method.getFullMethodName() + " failed or timed out: " + failure);
            return answer;
        }
    }

    @Override
    public void close() {
        channel.shutdownNow();
    }
}

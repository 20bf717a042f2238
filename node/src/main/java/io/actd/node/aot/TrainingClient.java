package io.actd.node.aot;

import com.google.protobuf.ByteString;
import io.actd.protocol.api.ClusterGrpc;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.MaintenanceGrpc;
import io.actd.protocol.api.MemberAddRequest;
import io.actd.protocol.api.MoveLeaderRequest;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.WatchCreateRequest;
import io.actd.protocol.api.WatchGrpc;
import io.actd.protocol.api.WatchRequest;
import io.actd.protocol.api.WatchResponse;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.ClientCalls;
import java.util.ArrayDeque;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntFunction;

/**
 * A gRPC client that sends the training workload to one member. Failures are thrown as unchecked exceptions.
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
        watch(key, end, 0);
    }

    /** Like {@link #watch(String, String)}, but from revision 1. Blocks until {@code events} events have arrived. */
    void watchHistory(String key, String end, int events) throws InterruptedException {
        var received = watch(key, end, 1);
        deadline.await("watch catch-up", () -> received.get() >= events);
    }

    private AtomicInteger watch(String key, String end, long startRevision) {
        var received = new AtomicInteger();
        var listener = new ClientCall.Listener<WatchResponse>() {
            @Override
            public void onMessage(WatchResponse response) {
                received.addAndGet(response.getEventsCount());
            }
        };
        var call = channel.newCall(WatchGrpc.getWatchMethod(), CallOptions.DEFAULT);
        call.start(listener, new Metadata());
        call.request(Integer.MAX_VALUE);
        call.sendMessage(WatchRequest.newBuilder()
                .setCreateRequest(WatchCreateRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8(key))
                        .setRangeEnd(ByteString.copyFromUtf8(end))
                        .setStartRevision(startRevision))
                .build());
        return received;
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
    <Q, A> A call(MethodDescriptor<Q, A> method, IntFunction<Q> request, int count, int inFlight)
            throws InterruptedException {
        var options = CallOptions.DEFAULT.withWaitForReady();
        var running = new ArrayDeque<Future<A>>();
        try {
            for (int sent = 0; ; ) {
                while (sent < count && running.size() < inFlight)
                    running.add(ClientCalls.futureUnaryCall(channel.newCall(method, options), request.apply(sent++)));
                var response = running.remove().get(deadline.nanosLeft(), TimeUnit.NANOSECONDS);
                if (sent == count && running.isEmpty()) return response;
            }
        } catch (ExecutionException | TimeoutException e) {
            throw new IllegalStateException(method.getFullMethodName() + " failed: " + e, e);
        }
    }

    /** Reads a RangeStream to its end. */
    void stream(RangeRequest request) {
        var stub = KVGrpc.newBlockingStub(channel).withDeadlineAfter(deadline.nanosLeft(), TimeUnit.NANOSECONDS);
        stub.rangeStream(request).forEachRemaining(chunk -> {});
    }

    @Override
    public void close() {
        channel.shutdownNow();
    }
}

package io.actd.node.aot;

import com.google.protobuf.ByteString;
import io.actd.protocol.api.ClusterGrpc;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.MaintenanceGrpc;
import io.actd.protocol.api.MemberRemoveRequest;
import io.actd.protocol.api.MoveLeaderRequest;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.StatusRequest;
import io.actd.protocol.api.StatusResponse;
import io.actd.protocol.api.WatchCreateRequest;
import io.actd.protocol.api.WatchGrpc;
import io.actd.protocol.api.WatchProgressRequest;
import io.actd.protocol.api.WatchRequest;
import io.actd.protocol.api.WatchResponse;
import io.grpc.CallOptions;
import io.grpc.ChannelCredentials;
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

    TrainingClient(String address, ChannelCredentials credentials, TrainingDeadline deadline) {
        this.channel = NettyChannelBuilder.forTarget(address, credentials)
                .directExecutor()
                .build();
        this.deadline = deadline;
    }

    /** Watches the range [{@code key}, {@code end}) until the connection closes. Returns an action that requests its progress. */
    Runnable watch(String key, String end) {
        var call = watch(key, end, 0, new AtomicInteger());
        return () -> call.sendMessage(WatchRequest.newBuilder()
                .setProgressRequest(WatchProgressRequest.getDefaultInstance())
                .build());
    }

    /** Like {@link #watch(String, String)}, but from a past revision. Blocks until the first events have arrived. */
    void watchHistory(String key, String end, long startRevision) throws InterruptedException {
        var received = new AtomicInteger();
        watch(key, end, startRevision, received);
        deadline.await("watch catch-up", () -> received.get() > 0);
    }

    private ClientCall<WatchRequest, WatchResponse> watch(
            String key, String end, long startRevision, AtomicInteger received) {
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
                        .setPrevKv(startRevision == 0)
                        .setStartRevision(startRevision))
                .build());
        return call;
    }

    StatusResponse status() throws InterruptedException {
        return call(MaintenanceGrpc.getStatusMethod(), StatusRequest.getDefaultInstance());
    }

    void removeMember(long id) throws InterruptedException {
        call(
                ClusterGrpc.getMemberRemoveMethod(),
                MemberRemoveRequest.newBuilder().setID(id).build());
    }

    /** Asks this member, which must be the leader, to transfer leadership. */
    void moveLeader(long to) throws InterruptedException {
        var request = MoveLeaderRequest.newBuilder().setTargetID(to).build();
        call(MaintenanceGrpc.getMoveLeaderMethod(), request);
    }

    <Q, A> A call(MethodDescriptor<Q, A> method, Q request) throws InterruptedException {
        return call(method, number -> request, 1, 1);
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

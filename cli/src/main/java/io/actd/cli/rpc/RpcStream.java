package io.actd.cli.rpc;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.time.Duration;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** A blocking view of one gRPC call. Any thread may send while one thread receives. */
public final class RpcStream<Q, R> implements AutoCloseable {
    /** A response, or the status of the call, which may be OK. */
    private record Received<R>(
            @Nullable R response, @Nullable RpcException status) {}

    private final ClientCall<Q, R> call;

    /** Holds at most one response: the next is requested when the caller takes it. */
    private final BlockingQueue<Received<R>> received = new LinkedBlockingQueue<>();

    private @Nullable RpcException status;
    private boolean cancelled;

    /**
     * Starts a call.
     *
     * @param timeout of the whole call; zero: none
     */
    RpcStream(Channel channel, MethodDescriptor<Q, R> method, Duration timeout, Metadata headers) {
        var options = timeout.isZero() ? CallOptions.DEFAULT : CallOptions.DEFAULT.withDeadlineAfter(timeout);
        call = channel.newCall(method, options);
        call.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onMessage(R response) {
                        received.add(new Received<>(response, null));
                    }

                    @Override
                    public void onClose(Status closed, Metadata trailers) {
                        var deadline = options.getDeadline();
                        boolean expired = !closed.isOk() && deadline != null && deadline.isExpired();
                        received.add(new Received<>(null, expired ? RpcException.timeout() : RpcException.of(closed)));
                    }
                },
                headers);
        call.request(1);
    }

    /** Sends a request; {@code last} half-closes the call. Does nothing after {@link #close}. */
    public synchronized void send(Q request, boolean last) {
        if (cancelled) return;
        call.sendMessage(request);
        if (last) call.halfClose();
    }

    /** The next response; null when the call has succeeded. Throws {@link RpcException} if it failed, or after the timeout. */
    public @Nullable R next(long timeoutNanos) {
        try {
            while (status == null) {
                var next = received.poll(timeoutNanos, TimeUnit.NANOSECONDS);
                if (next == null) throw RpcException.timeout();
                if (next.response != null) {
                    call.request(1);
                    return next.response;
                }
                status = next.status;
            }
        } catch (InterruptedException e) {
            throw new RpcException(RpcException.CANCELLED, "interrupted");
        }
        if (status.code() == RpcException.OK) return null;
        throw status;
    }

    /** Cancels the call unless it has completed. */
    @Override
    public synchronized void close() {
        cancelled = true;
        call.cancel("closed", null);
    }
}

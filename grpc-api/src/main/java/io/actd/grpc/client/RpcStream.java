package io.actd.grpc.client;

import io.actd.protocol.Pushback;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.Status.Code;
import java.time.Duration;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A blocking view of one gRPC call. Any thread may send while one thread receives. A call with a single request is sent
 * again if it gets a {@link Pushback} before its first response.
 */
public final class RpcStream<Q, R> implements AutoCloseable {
    /** A response, or the status of the call, which may be OK. */
    private record Received<R>(
            @Nullable R response,
            @Nullable RpcException status,
            @Nullable Pushback pushback) {}

    private final Channel channel;
    private final MethodDescriptor<Q, R> method;
    private final CallOptions options;
    private final Metadata headers;
    private final long retryUntilNanos;
    private volatile ClientCall<Q, R> call;

    /** The request, as long as it may be sent again. */
    private volatile @Nullable Q repeatable;

    private int retries;

    /** Holds at most one response: the next is requested when the caller takes it. */
    private final BlockingQueue<Received<R>> received = new LinkedBlockingQueue<>();

    private @Nullable RpcException status;
    private boolean cancelled;

    /**
     * Starts a call.
     *
     * @param timeout of the whole call; zero: none
     * @param retryTimeout the time after which a rejection is final
     */
    RpcStream(
            Channel channel, MethodDescriptor<Q, R> method, Duration timeout, Duration retryTimeout, Metadata headers) {
        this.channel = channel;
        this.method = method;
        this.headers = headers;
        retryUntilNanos = System.nanoTime() + retryTimeout.toNanos();
        options = timeout.isZero() ? CallOptions.DEFAULT : CallOptions.DEFAULT.withDeadlineAfter(timeout);
        call = start();
    }

    private ClientCall<Q, R> start() {
        var copy = new Metadata(); // gRPC changes the headers
        copy.merge(headers);
        var attempt = channel.newCall(method, options);
        attempt.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onMessage(R response) {
                        received.add(new Received<>(response, null, null));
                    }

                    @Override
                    public void onClose(Status closed, Metadata trailers) {
                        var deadline = options.getDeadline();
                        boolean expired = !closed.isOk() && deadline != null && deadline.isExpired();
                        received.add(new Received<>(
                                null,
                                expired ? RpcException.timeout() : RpcException.of(closed),
                                Pushback.of(closed, trailers).orElse(null)));
                    }
                },
                copy);
        attempt.request(1);
        return attempt;
    }

    /** Sends a request; {@code last} half-closes the call. Does nothing after {@link #close}. */
    public synchronized void send(Q request, boolean last) {
        if (cancelled) return;
        if (method.getType().clientSendsOneMessage()) repeatable = request;
        call.sendMessage(request);
        if (last) call.halfClose();
    }

    /**
     * Waits for the next response, and returns null when the call has succeeded.
     *
     * @throws RpcException if the call has failed, the timeout has passed, or the thread is interrupted
     */
    public @Nullable R next(long timeoutNanos) {
        try {
            while (status == null) {
                var next = received.poll(timeoutNanos, TimeUnit.NANOSECONDS);
                if (next == null) throw RpcException.timeout();
                if (next.response != null) {
                    repeatable = null;
                    call.request(1);
                    return next.response;
                }
                if (next.pushback == null || !retry(next.pushback)) status = next.status;
            }
        } catch (InterruptedException e) {
            throw new RpcException(Code.CANCELLED, "interrupted");
        }
        if (status.code() == Code.OK) return null;
        throw status;
    }

    /** Like {@link #next} for a call that never ends by itself, such as a watch. Returns null after the timeout. */
    public @Nullable R poll(long timeoutNanos) {
        try {
            var response = next(timeoutNanos);
            if (response == null) throw new RpcException(Code.UNAVAILABLE, "the server closed the stream");
            return response;
        } catch (RpcException e) {
            if (status == null && e.code() == Code.DEADLINE_EXCEEDED) return null;
            throw e;
        }
    }

    /** Waits, and sends the request again. Returns false if the rejection is final. */
    private boolean retry(Pushback pushback) throws InterruptedException {
        var request = repeatable;
        var delay = pushback.delayNanos(retries++, retryUntilNanos - System.nanoTime(), ThreadLocalRandom.current());
        if (request == null || delay.isEmpty()) return false;
        TimeUnit.NANOSECONDS.sleep(delay.getAsLong());
        synchronized (this) {
            if (cancelled) return false;
            call = start();
            send(request, true);
            return true;
        }
    }

    /** Cancels the call unless it has completed. */
    @Override
    public synchronized void close() {
        cancelled = true;
        call.cancel("closed", null);
    }
}

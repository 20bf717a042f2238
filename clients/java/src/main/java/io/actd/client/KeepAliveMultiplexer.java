package io.actd.client;

import io.actd.protocol.api.LeaseGrpc;
import io.actd.protocol.api.LeaseKeepAliveRequest;
import io.actd.protocol.api.LeaseKeepAliveResponse;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.ArrayDeque;
import java.util.Objects;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/**
 * Pipelines the concurrent keep-alives to one endpoint over one stream, whose responses arrive in order (spec L-10). A
 * stream for each would exceed the member's limits. To {@link Call}, each keep-alive is still a call with one request
 * and one response, which it can retry, hedge and cancel.
 *
 * <p>A stream has the headers of its first keep-alive, and ends when none is waiting. All state is confined to
 * {@link #serial}.
 */
final class KeepAliveMultiplexer implements ClientInterceptor {
    private final SerialExecutor serial = new SerialExecutor(Runnable::run, () -> {});

    /** The stream that new keep-alives join. */
    private @Nullable Stream current;

    @Override
    @SuppressWarnings("unchecked") // the method determines the types
    public <Q, A> ClientCall<Q, A> interceptCall(MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
        return method.equals(LeaseGrpc.getLeaseKeepAliveMethod())
                ? (ClientCall<Q, A>) new KeepAlive(next)
                : next.newCall(method, options);
    }

    private final class KeepAlive extends ClientCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> {
        private final Channel channel;
        private final Metadata headers = new Metadata();
        private Listener<LeaseKeepAliveResponse> listener = new Listener<>() {};
        private LeaseKeepAliveRequest request = LeaseKeepAliveRequest.getDefaultInstance();
        private @Nullable Stream stream;
        private boolean closed;

        KeepAlive(Channel channel) {
            this.channel = channel;
        }

        @Override
        public void start(Listener<LeaseKeepAliveResponse> responses, Metadata metadata) {
            serial.add(0, () -> {
                listener = responses;
                headers.merge(metadata);
                if (closed) listener.onClose(Status.CANCELLED, new Metadata());
            });
        }

        @Override
        public void sendMessage(LeaseKeepAliveRequest message) {
            serial.add(0, () -> {
                if (closed) return;
                request = message;
                if (current == null || !Objects.equals(current.token, headers.get(Call.TOKEN))) {
                    current = new Stream(this);
                }
                current.send(this);
            });
        }

        @Override
        public void cancel(@Nullable String message, @Nullable Throwable cause) {
            serial.add(0, () -> {
                if (closed) return;
                if (stream != null) stream.onAbandoned();
                close(Status.CANCELLED, new Metadata());
            });
        }

        void close(Status status, Metadata trailers) {
            closed = true;
            listener.onClose(status, trailers);
        }

        @Override
        public void request(int messages) {}

        @Override
        public void halfClose() {}
    }

    private final class Stream extends ClientCall.Listener<LeaseKeepAliveResponse> {
        private final ClientCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> call;
        private final @Nullable String token;
        private final Queue<KeepAlive> unanswered = new ArrayDeque<>();
        /** The number of unanswered keep-alives that are not cancelled. */
        private int waiting;

        private boolean connected;

        Stream(KeepAlive first) {
            token = first.headers.get(Call.TOKEN);
            call = first.channel.newCall(LeaseGrpc.getLeaseKeepAliveMethod(), CallOptions.DEFAULT);
            call.start(this, first.headers);
            call.request(Integer.MAX_VALUE);
        }

        void send(KeepAlive keepAlive) {
            keepAlive.stream = this;
            unanswered.add(keepAlive);
            waiting++;
            if (connected) keepAlive.listener.onReady();
            call.sendMessage(keepAlive.request);
        }

        /** The stream may be stalled, so later keep-alives must not queue up behind the cancelled one. */
        void onAbandoned() {
            stopSharing();
            release();
        }

        private void stopSharing() {
            if (current == this) current = null;
        }

        private void release() {
            if (--waiting > 0) return;
            stopSharing();
            if (unanswered.isEmpty()) call.halfClose();
            else call.cancel("keep-alives abandoned", null);
        }

        @Override
        public void onReady() {
            serial.add(0, () -> {
                if (!connected) unanswered.forEach(keepAlive -> keepAlive.listener.onReady());
                connected = true;
            });
        }

        @Override
        public void onMessage(LeaseKeepAliveResponse response) {
            serial.add(0, () -> {
                var keepAlive = unanswered.remove();
                if (keepAlive.closed) return;
                release();
                keepAlive.listener.onMessage(response);
                keepAlive.close(Status.OK, new Metadata());
            });
        }

        /**
         * A missing permission concerns only the first lease. The others get a stream each, because any of them may
         * lack it too.
         */
        @Override
        public void onClose(Status status, Metadata trailers) {
            serial.add(0, () -> {
                stopSharing();
                boolean denied = status.getCode() == Status.Code.PERMISSION_DENIED;
                for (var keepAlive : unanswered) {
                    if (keepAlive.closed) continue;
                    if (denied && keepAlive != unanswered.peek()) new Stream(keepAlive).send(keepAlive);
                    else keepAlive.close(status, trailers);
                }
            });
        }
    }
}

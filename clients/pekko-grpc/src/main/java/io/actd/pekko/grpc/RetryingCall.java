package io.actd.pekko.grpc;

import static java.util.Objects.requireNonNull;

import io.actd.protocol.EtcdError;
import io.actd.protocol.api.WatchResponse;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.SynchronizationContext;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A call that starts again if a member rejects its token, or refuses it in favor of another member. In both cases the
 * member has not executed it. The retry policies of gRPC cannot do this: they see only the code, and UNAVAILABLE also
 * ends a write whose outcome is unknown. A refusal arrives here only if the response has begun. Before that, the member
 * sends REFUSED_STREAM, and gRPC itself repeats the call.
 *
 * <p>The listener sees one call, and all attempts share its deadline. All state is confined to {@link #serial}.
 */
final class RetryingCall<Q, R> extends ClientCall<Q, R> {
    /** Concurrent calls share the rotation of the load balancer, so an attempt can reach the same member again. */
    private static final int MAX_REFUSALS = 10;

    private static final int MAX_REJECTED_TOKENS = 3;
    private static final List<EtcdError> TOKEN_ERRORS = List.of(
            EtcdError.INVALID_AUTH_TOKEN,
            EtcdError.AUTH_OLD_REVISION,
            EtcdError.USER_EMPTY,
            EtcdError.STREAM_TOKEN_EXPIRED);

    private final Channel channel;
    private final MethodDescriptor<Q, R> method;
    private final CallOptions options;
    private final @Nullable TokenSource tokens;
    private final SynchronizationContext serial =
            new SynchronizationContext((thread, failure) -> cancel("the call has failed in the client", failure));
    private final RetryBuffer<Q> buffer = new RetryBuffer<>();
    private final Metadata headers = new Metadata();

    /** Null before the start. {@link #isReady} reads it from any thread. */
    private volatile @Nullable Attempt current;

    /** The responses that the listener has requested and not yet received. */
    private long demand;

    private boolean halfClosed;
    private boolean hasResponseHeaders;

    // Both count since the last response.
    private int refusals;
    private int rejectedTokens;

    /** @param tokens null for a call without a token */
    RetryingCall(Channel channel, MethodDescriptor<Q, R> method, CallOptions options, @Nullable TokenSource tokens) {
        this.channel = channel;
        this.method = method;
        this.options = options;
        this.tokens = tokens;
    }

    @Override
    public void start(Listener<R> listener, Metadata requestHeaders) {
        headers.merge(requestHeaders);
        serial.execute(() -> startAttempt(listener));
    }

    @Override
    public void request(int responses) {
        serial.execute(() -> {
            demand += responses;
            requireNonNull(current).call.request(responses);
        });
    }

    @Override
    public void sendMessage(Q request) {
        serial.execute(() -> {
            buffer.add(request);
            requireNonNull(current).call.sendMessage(request);
        });
    }

    @Override
    public void halfClose() {
        serial.execute(() -> {
            halfClosed = true;
            requireNonNull(current).call.halfClose();
        });
    }

    @Override
    public void cancel(@Nullable String message, @Nullable Throwable cause) {
        serial.execute(() -> {
            buffer.commit();
            var attempt = current;
            if (attempt != null) attempt.call.cancel(message, cause);
        });
    }

    @Override
    public boolean isReady() {
        var attempt = current;
        return attempt != null && attempt.call.isReady();
    }

    private void startAttempt(Listener<R> listener) {
        var attempt = new Attempt(listener);
        var ownHeaders = new Metadata(); // gRPC changes them
        ownHeaders.merge(headers);
        attempt.call.start(attempt, ownHeaders);
        current = attempt;
        if (demand > 0) attempt.call.request((int) Math.min(demand, Integer.MAX_VALUE));
        buffer.replay(attempt.call::sendMessage);
        if (halfClosed) attempt.call.halfClose();
    }

    /** One call to one member. Its events are dropped once another attempt has replaced it. */
    private final class Attempt extends Listener<R> {
        private final Listener<R> listener;
        private final @Nullable TokenCredentials credentials;
        private final ClientCall<Q, R> call;

        Attempt(Listener<R> listener) {
            this.listener = listener;
            this.credentials = tokens == null ? null : new TokenCredentials(tokens);
            this.call =
                    channel.newCall(method, credentials == null ? options : options.withCallCredentials(credentials));
        }

        @Override
        public void onReady() {
            ifCurrent(listener::onReady);
        }

        @Override
        public void onHeaders(Metadata responseHeaders) {
            ifCurrent(() -> {
                if (!hasResponseHeaders) listener.onHeaders(responseHeaders);
                hasResponseHeaders = true;
            });
        }

        @Override
        public void onMessage(R response) {
            ifCurrent(() -> {
                // A member rejects the token of a watch in a response, and leaves the stream open (spec E0.7).
                if (response instanceof WatchResponse watch && retriesWithNewToken(watch.getCancelReason())) {
                    call.cancel("the token was rejected", null);
                    startAttempt(listener);
                    return;
                }
                buffer.onResponse(response);
                demand--;
                refusals = 0;
                rejectedTokens = 0;
                listener.onMessage(response);
            });
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            ifCurrent(() -> {
                var error = String.valueOf(status.getDescription());
                if (retriesWithNewToken(error) || retriesElsewhere(error)) startAttempt(listener);
                else listener.onClose(status, trailers);
            });
        }

        private void ifCurrent(Runnable event) {
            serial.execute(() -> {
                if (equals(current)) event.run();
            });
        }

        /** A rejected token is invalidated even if this call cannot be repeated, for the sake of the next one. */
        private boolean retriesWithNewToken(String error) {
            return credentials != null
                    && TOKEN_ERRORS.stream().anyMatch(known -> error.endsWith(known.text()))
                    && credentials.invalidate()
                    && !buffer.isCommitted()
                    && ++rejectedTokens < MAX_REJECTED_TOKENS;
        }

        private boolean retriesElsewhere(String error) {
            return EtcdError.isRefusal(error) && !buffer.isCommitted() && ++refusals < MAX_REFUSALS;
        }
    }
}

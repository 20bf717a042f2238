package io.actd.pekko.grpc;

import io.actd.protocol.api.AuthGrpc;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.MethodDescriptor;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Makes each call of one channel a {@link RetryingCall}, and lets them share a token. */
final class RetryInterceptor implements ClientInterceptor {
    private static final String AUTHENTICATE = AuthGrpc.getAuthenticateMethod().getFullMethodName();

    private final @Nullable Function<Channel, TokenSource> factory;

    // Guarded by this. The channel does not exist before its interceptors.
    private @Nullable TokenSource tokens;

    /** @param factory null without credentials */
    RetryInterceptor(@Nullable Function<Channel, TokenSource> factory) {
        this.factory = factory;
    }

    @Override
    public <Q, R> ClientCall<Q, R> interceptCall(MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
        boolean isLogin = method.getFullMethodName().equals(AUTHENTICATE);
        return new RetryingCall<>(next, method, options, isLogin ? null : tokens(next));
    }

    private synchronized @Nullable TokenSource tokens(Channel channel) {
        if (tokens == null && factory != null) tokens = factory.apply(channel);
        return tokens;
    }
}

package io.actd.grpc.client;

import com.google.common.base.Throwables;
import io.actd.protocol.EtcdError;
import io.actd.protocol.ExtensionApi;
import io.actd.protocol.ServerUrl;
import io.actd.protocol.TokenFile;
import io.actd.protocol.api.AuthGrpc;
import io.actd.protocol.api.AuthenticateRequest;
import io.actd.protocol.api.AuthenticateResponse;
import io.actd.protocol.extension.ExtensionGrpc;
import io.actd.protocol.extension.StatusAuthenticateRequest;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status.Code;
import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.URISyntaxException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.IntFunction;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * A blocking gRPC client that uses the first reachable endpoint. Calls throw {@link RpcException} on failure. Not
 * thread-safe, but its streams may be used by other threads.
 */
@ExtensionApi
public final class RpcClient implements AutoCloseable {
    private static final long RETRY_DELAY_MILLIS = 100;

    /**
     * Endpoints, timeouts and credentials.
     *
     * @param endpoints each with a scheme
     * @param callTimeout for unary calls; zero for none
     * @param user empty to skip authentication
     * @param token used instead of user and password; empty for none
     * @param tokenFile is read for each call, and used instead of all other credentials; null for none
     */
    public record Settings(
            List<URI> endpoints,
            TlsOptions tls,
            Duration dialTimeout,
            Duration callTimeout,
            String user,
            String password,
            String token,
            @Nullable TokenFile tokenFile) {
        /** Creates settings without a token file. */
        public Settings(
                List<URI> endpoints,
                TlsOptions tls,
                Duration dialTimeout,
                Duration callTimeout,
                String user,
                String password,
                String token) {
            this(endpoints, tls, dialTimeout, callTimeout, user, password, token, null);
        }

        public Settings withEndpoint(URI endpoint) {
            return withEndpoints(List.of(endpoint));
        }

        public Settings withEndpoints(List<URI> urls) {
            return new Settings(urls, tls, dialTimeout, callTimeout, user, password, token, tokenFile);
        }

        /** Returns a copy with the first endpoint moved to the end. */
        public Settings rotated() {
            var others = new ArrayList<>(endpoints);
            Collections.rotate(others, -1);
            return withEndpoints(others);
        }
    }

    private Settings settings;
    private final Metadata commonHeaders = new Metadata();
    private @Nullable ManagedChannel channel;
    private @Nullable String token;

    /** Creates a client that connects and authenticates on its first call. */
    public RpcClient(Settings settings) {
        this.settings = settings;
        this.token = settings.token.isEmpty() ? null : settings.token;
    }

    /** Creates a client on a channel that the caller has built. The client owns it, and does not log in. */
    public RpcClient(Settings settings, ManagedChannel channel) {
        this(settings);
        this.channel = channel;
    }

    /**
     * Returns the URL of an endpoint that a user has given as a URL or as {@code HOST:PORT}.
     *
     * @param plain whether an endpoint without a scheme uses plaintext instead of TLS
     * @throws IllegalArgumentException if it has neither form
     */
    public static URI endpoint(String text, boolean plain) {
        try {
            return new URI(ServerUrl.parseEndpoint(text, !plain).toString());
        } catch (URISyntaxException | IllegalArgumentException e) {
            throw new IllegalArgumentException("endpoint \"" + text + "\" is not HOST:PORT", e);
        }
    }

    /** Returns the settings, e.g. to open a second connection. */
    public Settings settings() {
        return settings;
    }

    /** Returns the token that the calls carry, or null if there is none yet. */
    public @Nullable String token() {
        return token;
    }

    /** Returns whether the token file has another token than the one that the last call has carried. */
    public boolean hasNewToken() {
        return settings.tokenFile != null && !settings.tokenFile.read().equals(token);
    }

    private void readTokenFile() {
        if (settings.tokenFile != null) token = settings.tokenFile.read();
    }

    /** Adds a header to all later calls. */
    public void addHeader(String name, String value) {
        commonHeaders.put(key(name), value);
    }

    /** Calls a unary method, and waits for its response. */
    public <Q, R> R call(MethodDescriptor<Q, R> method, Q request) {
        return call(method, request, settings.callTimeout);
    }

    /**
     * Calls a unary method with the given timeout; zero for none. If a member refuses it, the next one is tried.
     *
     * @param headers alternating names and values
     * @throws RpcException if the call fails or times out, or if no endpoint is reachable
     * @throws AuthenticationException if the login fails; the next call repeats it
     */
    public <Q, R> R call(MethodDescriptor<Q, R> method, Q request, Duration timeout, String... headers) {
        for (int left = settings.endpoints.size() - 1; ; left--) {
            try (var stream = open(method, timeout, headers)) {
                stream.send(request, true);
                return response(stream, timeout);
            } catch (RpcException e) {
                if (left == 0 || !EtcdError.isRefusal(e.text())) throw e;
                Objects.requireNonNull(channel).shutdown(); // open streams continue
                settings = settings.rotated();
                connect(endpoint -> Optional.empty());
            }
        }
    }

    /** Closes the connection. The next call connects and logs in again, and begins with the next endpoint. */
    public void switchEndpoint() {
        close();
        channel = null;
        if (settings.token.isEmpty()) token = null;
        settings = settings.rotated();
    }

    private static <R> R response(RpcStream<?, R> stream, Duration timeout) {
        long nanos = timeout.isZero() ? Long.MAX_VALUE : timeout.toNanos();
        var response = stream.next(nanos);
        if (response == null) throw new RpcException(Code.UNKNOWN, "no response");
        stream.next(nanos);
        return response;
    }

    /** Sends a unary request without waiting for its response. The caller must close the call. */
    public <Q, R> RpcStream<Q, R> start(MethodDescriptor<Q, R> method, Q request) {
        var call = open(method, settings.callTimeout);
        call.send(request, true);
        return call;
    }

    /** Sends {@code count} requests, {@code inFlight} at a time. Waits for all responses, and returns the last one. */
    public <Q, R> R callMany(MethodDescriptor<Q, R> method, IntFunction<Q> request, int count, int inFlight) {
        var running = new ArrayDeque<RpcStream<Q, R>>();
        try {
            for (int sent = 0; ; ) {
                while (sent < count && running.size() < inFlight) {
                    running.add(start(method, request.apply(sent++)));
                }
                var response = response(running.getFirst(), settings.callTimeout);
                running.removeFirst();
                if (sent == count && running.isEmpty()) return response;
            }
        } finally {
            running.forEach(RpcStream::close);
        }
    }

    /**
     * Starts a streaming call without a deadline. The caller must close it.
     *
     * @param headers alternating names and values
     */
    public <Q, R> RpcStream<Q, R> stream(MethodDescriptor<Q, R> method, String... headers) {
        return open(method, Duration.ZERO, headers);
    }

    private <Q, R> RpcStream<Q, R> open(MethodDescriptor<Q, R> method, Duration timeout, String... more) {
        var ready = channel();
        var headers = new Metadata();
        headers.merge(commonHeaders);
        readTokenFile();
        if (token != null) headers.put(key("token"), token);
        for (int i = 0; i < more.length; i += 2) headers.put(key(more[i]), more[i + 1]);
        return new RpcStream<>(ready, method, timeout, timeout.isZero() ? settings.callTimeout : timeout, headers);
    }

    private static Metadata.Key<String> key(String name) {
        return Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER);
    }

    private ManagedChannel channel() {
        if (channel == null) {
            connect(endpoint -> Optional.empty());
            login();
        }
        return Objects.requireNonNull(channel);
    }

    private void login() {
        if (!needsLogin()) return;
        var request = AuthenticateRequest.newBuilder().setName(settings.user).setPassword(settings.password);
        try {
            token = call(AuthGrpc.getAuthenticateMethod(), request.build()).getToken();
        } catch (RpcException e) {
            if (isAuthDisabled(e)) return;
            close();
            channel = null; // so that the next call logs in again, instead of going out without a token
            throw new AuthenticationException(e);
        }
    }

    private boolean needsLogin() {
        return token == null && settings.tokenFile == null && !settings.user.isEmpty();
    }

    /** Like etcdctl, a login tolerates a server that has authentication disabled (spec CT-3). */
    private static boolean isAuthDisabled(RpcException failure) {
        return failure.is(EtcdError.AUTH_NOT_ENABLED);
    }

    /**
     * Calls ClusterStatus or Diagnose on a new connection, and needs no quorum, not even to log in. A member that has
     * had no leader since its start closes HTTP/2 connections (ADR 21). It knows least, so it is asked over HTTP/1.1
     * only if no endpoint serves clients. Fails like {@link #call}.
     */
    public static <Q, R> R callWithoutQuorum(Settings settings, MethodDescriptor<Q, R> method, Q request) {
        try (var client = new RpcClient(settings)) {
            var response = client.connect(endpoint -> client.callOverHttp1(endpoint, method, request));
            if (response.isPresent()) return response.get();
            client.token = client.statusToken(login -> client.call(ExtensionGrpc.getStatusAuthenticateMethod(), login));
            return client.call(method, request);
        }
    }

    private <Q, R> Optional<R> callOverHttp1(URI endpoint, MethodDescriptor<Q, R> method, Q request) {
        var http = new Http1Client(endpoint, settings);
        try {
            var statusToken = statusToken(login -> http.call(ExtensionGrpc.getStatusAuthenticateMethod(), login, null));
            return Optional.of(http.call(method, request, statusToken));
        } catch (UncheckedIOException e) {
            // The port needs TLS, or the member has found a leader. The next attempt with HTTP/2 shows which.
            return Optional.empty();
        }
    }

    /** Returns the token for {@link #callWithoutQuorum}, or null if it needs none. */
    private @Nullable String statusToken(Function<StatusAuthenticateRequest, AuthenticateResponse> exchange) {
        readTokenFile();
        if (!needsLogin()) return token;
        var request =
                StatusAuthenticateRequest.newBuilder().setName(settings.user).setPassword(settings.password);
        try {
            return exchange.apply(request.build()).getToken();
        } catch (RpcException e) {
            if (isAuthDisabled(e)) return null;
            if (e.code() == Code.UNIMPLEMENTED) throw e; // the server is etcd
            throw new AuthenticationException(e);
        }
    }

    /** Thrown if authentication fails, e.g. because of a wrong password. */
    public static final class AuthenticationException extends RuntimeException {
        public AuthenticationException(RpcException cause) {
            super(cause.text(), cause, false, false);
        }

        /** Returns whether the credentials were not checked at all, e.g. for lack of a leader. */
        public boolean isUnanswered() {
            return getCause() instanceof RpcException failure && failure.isUnanswered();
        }
    }

    /**
     * Connects to the first reachable endpoint. Retries all of them until the dial timeout, unless each has failed with
     * a TLS error. Each attempt gets the full timeout, so that an unresponsive endpoint does not use up the time of the
     * next. It does not log in, and must not be called once the client is connected.
     *
     * @param fallback is tried, whenever all endpoints have failed, with those that have closed the connection at once
     * @return the first result of the fallback; empty if the client is connected
     * @throws RpcException if no endpoint is reachable, or the thread is interrupted
     */
    private <T> Optional<T> connect(Function<URI, Optional<T>> fallback) {
        try {
            return connectInterruptibly(fallback);
        } catch (InterruptedException e) {
            throw new RpcException(Code.CANCELLED, "interrupted");
        }
    }

    private <T> Optional<T> connectInterruptibly(Function<URI, Optional<T>> fallback) throws InterruptedException {
        long deadline = System.nanoTime() + settings.dialTimeout.toNanos();
        while (true) {
            String reason = "";
            IOException cause = null;
            boolean retryable = false;
            var closed = new ArrayList<URI>();
            for (var endpoint : settings.endpoints) {
                try {
                    // As with etcdctl, the last endpoint also gets the call timeout.
                    var extra = endpoint.equals(settings.endpoints.getLast()) ? settings.callTimeout : Duration.ZERO;
                    channel = Channels.connect(
                            endpoint,
                            settings.tls,
                            settings.dialTimeout.plus(extra).toNanos());
                    return Optional.empty();
                } catch (IOException e) {
                    cause = e;
                    if (e instanceof EOFException) closed.add(endpoint);
                    reason = "cannot reach " + endpoint + ": " + e.getMessage();
                    // Netty wraps an alert that arrives after the client's part of the handshake.
                    retryable |= Throwables.getCausalChain(e).stream().noneMatch(SSLException.class::isInstance);
                }
            }
            for (var endpoint : closed) {
                var result = fallback.apply(endpoint);
                if (result.isPresent()) return result;
            }
            if (!retryable || System.nanoTime() + RETRY_DELAY_MILLIS * 1_000_000 - deadline > 0) {
                throw new RpcException(Code.UNAVAILABLE, reason, cause);
            }
            Thread.sleep(RETRY_DELAY_MILLIS);
        }
    }

    /**
     * Returns a channel that is connected, for a caller that makes asynchronous calls. Blocks until it is.
     *
     * @param tcpTimeout after which the causes of the failure include a {@link java.net.ConnectException}
     * @throws IOException if the first attempt fails or times out; an {@link java.io.EOFException} if the server has
     *     closed it
     */
    public static ManagedChannel openChannel(URI endpoint, TlsOptions tls, Duration timeout, Duration tcpTimeout)
            throws IOException, InterruptedException {
        return Channels.connect(endpoint, tls, timeout.toNanos(), tcpTimeout);
    }

    @Override
    public void close() {
        if (channel != null) channel.shutdownNow();
    }
}

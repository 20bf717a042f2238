package io.actd.extensions.api.tool;

import io.actd.grpc.client.RpcClient;
import io.actd.grpc.client.RpcException;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.AuthenticateResponse;
import io.actd.protocol.extension.ExtensionGrpc;
import io.actd.protocol.extension.StatusAuthenticateRequest;
import io.grpc.MethodDescriptor;
import io.grpc.Status.Code;
import java.io.UncheckedIOException;
import java.net.URI;
import java.util.Optional;
import java.util.function.Function;

/**
 * Calls ClusterStatus or Diagnose, and needs no quorum, not even to log in. A member that has had no leader since its
 * start closes HTTP/2 connections (ADR 21). It knows least, so it is asked over HTTP/1.1 only if no endpoint serves
 * clients.
 */
public record StatusClient(RpcClient.Settings settings) {
    /** Fails like {@link RpcClient#call}. */
    public <Q, R> R call(MethodDescriptor<Q, R> method, Q request) {
        try (var client = new RpcClient(settings)) {
            var response = client.connect(endpoint -> callOverHttp1(endpoint, method, request));
            if (response.isPresent()) return response.get();
            logIn(login -> client.call(ExtensionGrpc.getStatusAuthenticateMethod(), login))
                    .ifPresent(token -> client.addHeader("token", token));
            return client.call(method, request);
        }
    }

    private <Q, R> Optional<R> callOverHttp1(URI endpoint, MethodDescriptor<Q, R> method, Q request) {
        var client = new Http1Client(endpoint, settings);
        try {
            var token = logIn(login -> client.call(ExtensionGrpc.getStatusAuthenticateMethod(), login, ""));
            return Optional.of(client.call(method, request, token.orElse(settings.token())));
        } catch (UncheckedIOException e) {
            // The port needs TLS, or the member has found a leader. The next attempt with HTTP/2 shows which.
            return Optional.empty();
        }
    }

    /**
     * Exchanges the password for a token. Returns nothing if no password is to be used, or if authentication is
     * disabled.
     */
    private Optional<String> logIn(Function<StatusAuthenticateRequest, AuthenticateResponse> call) {
        if (settings.user().isEmpty() || !settings.token().isEmpty()) return Optional.empty();
        var request =
                StatusAuthenticateRequest.newBuilder().setName(settings.user()).setPassword(settings.password());
        try {
            return Optional.of(call.apply(request.build()).getToken());
        } catch (RpcException e) {
            if (e.is(EtcdError.AUTH_NOT_ENABLED)) return Optional.empty();
            if (e.code() == Code.UNIMPLEMENTED) throw e; // the server is etcd
            throw new RpcClient.AuthenticationException(e);
        }
    }
}

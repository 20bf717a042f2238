package io.actd.extensions.plainhttp;

import com.google.protobuf.Message;
import io.actd.grpc.call.Exchanges;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.AuthenticateRequest;
import io.actd.protocol.api.AuthenticateResponse;
import io.actd.requests.Caller;
import io.actd.requests.RequestProcessor;
import io.actd.requests.RpcException;
import io.actd.requests.RpcMethod;
import io.actd.requests.service.RpcMethods;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Calls the services through the {@link io.actd.requests.RequestProcessor}. Stages fail with {@link RpcException}.
 * Thread-safe.
 */
record Calls(RequestProcessor processor) {
    /** Calls a unary method whose response has no key-values. Dependent stages may run on an actor's thread. */
    <Q extends Message, R extends Message> CompletionStage<R> unary(
            RpcMethod<Q> method, Q request, Caller caller, Class<R> type) {
        return processor.serve(method, request, caller, body -> body.toSmall(type));
    }

    /**
     * Returns the metadata of a request with its auth token. A name and a password are exchanged for a token, or
     * ignored if authentication is disabled, as etcd's clients do.
     */
    CompletionStage<Map<String, String>> authenticate(PlainRequest request) {
        var metadata = request.metadata();
        var basic = request.credentials("Basic");
        if (basic.isEmpty()) {
            request.credentials("Bearer")
                    .or(() -> request.header("authorization"))
                    .ifPresent(token -> metadata.put("token", token));
            return CompletableFuture.completedFuture(metadata);
        }
        var login = login(basic.get());
        var caller = Exchanges.caller(request.http(), metadata);
        // The connection no longer accounts for a body that has arrived completely.
        var body =
                caller.requestMemory(Objects.requireNonNullElse(caller.origin().memory(), processor.memory()));
        if (!body.tryGrowTo(request.http().entity().getContentLengthOption().orElse(0))) {
            throw new RpcException(EtcdError.TOO_MANY_REQUESTS);
        }
        return unary(RpcMethods.AUTHENTICATE, login, caller, AuthenticateResponse.class)
                .handle((response, failure) -> {
                    body.close();
                    if (failure == null) metadata.put("token", response.getToken());
                    else if (!RpcException.of(failure).is(EtcdError.AUTH_NOT_ENABLED)) throw RpcException.of(failure);
                    return metadata;
                });
    }

    /** Decodes Basic credentials (RFC 7617) into a request to authenticate. */
    private static AuthenticateRequest login(String credentials) {
        String text;
        try {
            text = new String(Base64.getDecoder().decode(credentials), StandardCharsets.UTF_8);
        } catch (IllegalArgumentException e) {
            text = "";
        }
        int colon = text.indexOf(':');
        if (colon < 0) throw PlainRequest.invalid("Basic credentials must be NAME:PASSWORD in base64");
        return AuthenticateRequest.newBuilder()
                .setName(text.substring(0, colon))
                .setPassword(text.substring(colon + 1))
                .build();
    }
}

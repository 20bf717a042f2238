package io.actd.grpc.plain;

import com.google.protobuf.Message;
import io.actd.grpc.call.CallPipeline;
import io.actd.grpc.call.Caller;
import io.actd.grpc.call.GrpcStatus;
import io.actd.grpc.call.Metadata;
import io.actd.grpc.call.MethodTable;
import io.actd.grpc.call.PendingResponse;
import io.actd.grpc.call.ResponseSource;
import io.actd.grpc.call.ResponseWriter;
import io.actd.grpc.call.RpcException;
import io.actd.grpc.call.RpcMethod;
import io.actd.grpc.call.StreamMessage;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.Auth;
import io.actd.protocol.api.AuthenticateRequest;
import io.actd.protocol.api.AuthenticateResponse;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.NotUsed;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.stream.KillSwitches;
import org.apache.pekko.stream.Materializer;
import org.apache.pekko.stream.javadsl.Keep;
import org.apache.pekko.stream.javadsl.Sink;
import org.apache.pekko.stream.javadsl.Source;

/** Calls the services through the {@link CallPipeline}. Stages and sources fail with {@link RpcException}. Thread-safe. */
record Calls(MethodTable methods, CallPipeline pipeline, MemoryBudgets memory, Materializer materializer) {
    /**
     * Calls a unary method whose response has at most one key-value. Dependent stages do not run on the thread of the actor that
     * responds.
     */
    <R extends Message> CompletionStage<R> unary(
            String service, String method, Message request, Caller caller, Class<R> responseType) {
        var writer = new Writer();
        pipeline.serve(this.<RpcMethod.Unary<Message>>method(service, method), request, caller, writer);
        return writer.response.thenApplyAsync(responseType::cast, materializer.executionContext());
    }

    /** Calls a streaming method with one request. Throws {@link RpcException} if the call is not admitted. */
    Source<StreamMessage, NotUsed> stream(String service, String method, Message request, Caller caller) {
        return pipeline.serve(
                this.<RpcMethod.Streaming<Message>>method(service, method), Source.single(request), caller);
    }

    @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals"
    }) // the table holds all methods as methods on Message
    private <M extends RpcMethod> M method(String service, String name) {
        return (M) Objects.requireNonNull(
                Objects.requireNonNull(methods.service(service)).get(name));
    }

    /** Starts a stream, and returns all of it once its first element has shown that the call succeeds. */
    <T> CompletionStage<Source<T, NotUsed>> begin(Source<T, NotUsed> source, HttpRequest request) {
        var running = source.viaMat(KillSwitches.single(), Keep.right())
                .prefixAndTail(1)
                .toMat(Sink.head(), Keep.both())
                .run(materializer);
        request.getAttribute(PendingResponse.CLOSED).ifPresent(closed -> closed.thenRun(running.first()::shutdown));
        return running.second()
                .thenApply(started -> Source.from(started.first()).concatLazy(started.second()));
    }

    /**
     * Returns the metadata of a request with its auth token. A name and a password are exchanged for a token, or ignored if
     * authentication is disabled, as etcd's clients do.
     */
    CompletionStage<Metadata> authenticate(PlainRequest request) {
        var metadata = request.metadata();
        var basic = request.credentials("Basic");
        if (basic.isEmpty()) {
            request.credentials("Bearer")
                    .or(() -> request.header("authorization"))
                    .ifPresent(token -> metadata.add("token", token));
            return CompletableFuture.completedFuture(metadata);
        }
        var login = login(basic.get());
        var caller = metadata.caller(request.http());
        // The connection no longer accounts for a body that has arrived completely.
        var body = caller.memory(MemoryBudgets.Budget.REQUESTS, memory).reserve();
        if (!body.tryResize(request.http().entity().getContentLengthOption().orElse(0)))
            throw new RpcException(EtcdError.TOO_MANY_REQUESTS);
        return unary(Auth.name, "Authenticate", login, caller, AuthenticateResponse.class)
                .handle((response, failure) -> {
                    body.close();
                    if (failure == null) metadata.add("token", response.getToken());
                    else if (!RpcException.of(failure).status().equals(GrpcStatus.of(EtcdError.AUTH_NOT_ENABLED)))
                        throw RpcException.of(failure);
                    return metadata;
                });
    }

    /** RFC 7617. */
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

    private static final class Writer implements ResponseWriter {
        final CompletableFuture<Message> response = new CompletableFuture<>();

        @Override
        public boolean ok(Message message) {
            return response.complete(message);
        }

        @Override
        public boolean ok(ResponseSource streamed) {
            fail(GrpcStatus.internal("actd: the response for a single key was streamed"));
            return false;
        }

        @Override
        public boolean fail(GrpcStatus status) {
            return response.completeExceptionally(new RpcException(status));
        }

        @Override
        public void whenAbandoned(Runnable action) {
            // Only calls that wait without a time limit need to be cancelled.
        }
    }
}

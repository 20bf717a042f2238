package io.actd.api.rpc;

import com.google.protobuf.Message;
import io.actd.api.call.Answer;
import io.actd.api.call.CallChain;
import io.actd.api.call.Caller;
import io.actd.api.call.GrpcStatus;
import io.actd.api.call.Method;
import io.actd.api.call.MethodTable;
import io.actd.api.call.Pending;
import io.actd.api.call.RpcFailure;
import io.actd.api.call.StreamedResponse;
import io.actd.api.call.WaitingAnswer;
import io.actd.api.limit.ClientLimits;
import io.actd.api.metrics.Limit;
import io.actd.environment.Memory;
import io.actd.protocol.Refusal;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;
import org.apache.pekko.NotUsed;
import org.apache.pekko.http.javadsl.model.AttributeKeys;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.scaladsl.model.HttpEntity;
import org.apache.pekko.http.scaladsl.model.HttpRequest;
import org.apache.pekko.http.scaladsl.model.Uri;
import org.apache.pekko.stream.Materializer;
import org.apache.pekko.stream.javadsl.Source;
import org.apache.pekko.util.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * Reads gRPC requests and hands them to the {@link CallChain}.
 *
 * <p>Nearly every unary request comes whole and is {@code Strict}: it is parsed and answered without a
 * stream, a timer or a hand-off of our own. A body in pieces is collected first, up to the limit.
 */
public final class GrpcCalls {
    private final MethodTable methods;
    private final CallChain chain;
    private final int maxBytes;
    private final Materializer materializer;
    private final Memory.Share replies;
    private final Memory.Share bodies;
    private final ClientLimits limits;
    private final Duration patience;
    private final @Nullable Reflection reflection;

    /**
     * @param maxBytes largest message taken
     * @param memory what requests and answers may hold
     * @param patience for a request of a unary call to come whole
     * @param reflection null if it is off
     */
    public GrpcCalls(
            MethodTable methods,
            CallChain chain,
            int maxBytes,
            Materializer materializer,
            Memory memory,
            ClientLimits limits,
            Duration patience,
            @Nullable Reflection reflection) {
        this.patience = patience;
        this.methods = methods;
        this.chain = chain;
        this.maxBytes = maxBytes;
        this.materializer = materializer;
        this.replies = memory.of(Memory.Holder.REPLIES);
        this.bodies = memory.of(Memory.Holder.REQUESTS);
        this.limits = limits;
        this.reflection = reflection;
    }

    /**
     * The answer of a unary call: the very future that the connection waits for. It never fails.
     */
    private static final class Response extends Pending<HttpResponse> implements Answer {
        private final Memory.Share replies;

        private Response(Memory.Share replies) {
            this.replies = replies;
        }

        @Override
        public boolean ok(Message response) {
            if (isDone()) return false;
            var frame = Frames.encode(response);
            return complete(
                    frame.length() > WaitingAnswer.LEAST_BYTES
                            ? WaitingAnswer.whole(Answers.ok(frame), frame.toArrayUnsafe(), replies)
                            : Answers.ok(frame));
        }

        @Override
        public boolean ok(StreamedResponse response) {
            return complete(Answers.message(response.source((type, size) -> new Frames.Parts(size))));
        }

        @Override
        public boolean failed(GrpcStatus status) {
            return complete(Answers.failed(status));
        }
    }

    /** The address of the client, for the log. */
    private static Object client(HttpRequest request) {
        return request.getAttribute(AttributeKeys.remoteAddress)
                .<Object>map(known -> known)
                .orElse("");
    }

    /** True if the path names a method, whatever the content type says. */
    public boolean knows(HttpRequest request) {
        var service = methods.service(segment(request.uri().path(), 0));
        return service != null && service.containsKey(segment(request.uri().path(), 1));
    }

    /** Never throws; the stage never fails. */
    public CompletionStage<HttpResponse> handle(HttpRequest request) {
        var path = request.uri().path();
        var serviceName = segment(path, 0);
        var methodName = segment(path, 1);
        if (serviceName.isEmpty() || methodName.isEmpty() || path.length() != 4) {
            return unknown(request, "malformed method name: \"" + path + "\"");
        }
        if (reflection != null && serviceName.equals(Reflection.SERVICE)) return reflection.handle(request);
        var service = methods.service(serviceName);
        if (service == null) return unknown(request, "unknown service " + serviceName);
        return switch (service.get(methodName)) {
            case null -> unknown(request, "unknown method " + methodName + " for service " + serviceName);
            case Method.Unary<?> unary -> answer(unary, request);
            case Method.Streaming<?> streaming -> stream(streaming, request);
        };
    }

    private <Q extends Message> CompletionStage<HttpResponse> answer(Method.Unary<Q> method, HttpRequest request) {
        var response = new Response(replies);
        try {
            var headers = GrpcHeaders.of(request);
            if (request.entity() instanceof HttpEntity.Strict strict) {
                serve(method, strict.data(), headers.encoding(), headers.caller(), response);
            } else {
                frames(request, headers.encoding(), 1)
                        .completionTimeout(patience)
                        .mapError(TimeoutException.class, e -> {
                            limits.met(Limit.BODY, client(request));
                            return new RpcFailure(Refusal.DEADLINE_EXCEEDED);
                        })
                        .runFold(ByteString.emptyByteString(), ByteString::concat, materializer)
                        .whenComplete((data, failure) -> {
                            if (failure != null)
                                response.failed(RpcFailure.of(failure).status());
                            else serve(method, data, GrpcHeaders.IDENTITY, headers.caller(), response);
                        });
            }
        } catch (RpcFailure failure) {
            response.failed(failure.status());
            discard(request);
        }
        return response;
    }

    private <Q extends Message> void serve(
            Method.Unary<Q> method, ByteString data, String encoding, Caller caller, Response response) {
        try {
            var message = Frames.parseSingle(data, method.requests(), encoding, maxBytes);
            chain.serve(method, message, caller, response);
        } catch (RuntimeException | StackOverflowError e) {
            response.failed(RpcFailure.of(e).status());
        }
    }

    private <Q extends Message> CompletionStage<HttpResponse> stream(Method.Streaming<Q> method, HttpRequest request) {
        try {
            var headers = GrpcHeaders.of(request);
            long maxMessages = method.descriptor().isClientStreaming() ? Long.MAX_VALUE : 1;
            var messages = frames(request, headers.encoding(), maxMessages)
                    .map(frame -> Frames.parseSingle(frame, method.requests(), GrpcHeaders.IDENTITY, maxBytes));
            var responses = chain.serve(method, messages, headers.caller());
            return CompletableFuture.completedFuture(Answers.message(method.encode(responses, Frames.STREAM)));
        } catch (RpcFailure failure) {
            discard(request);
            return CompletableFuture.completedFuture(Answers.failed(failure.status()));
        }
    }

    /** The messages of a body as uncompressed frames. */
    private Source<ByteString, NotUsed> frames(HttpRequest request, String encoding, long maxMessages) {
        return request.entity()
                .getDataBytes()
                .mapMaterializedValue(ignored -> NotUsed.getInstance())
                .mapError(Throwable.class, e -> new RpcFailure(GrpcStatus.CLIENT_LEFT))
                .via(new FrameGate(encoding, maxBytes, maxMessages, bodies));
    }

    private CompletionStage<HttpResponse> unknown(HttpRequest request, String text) {
        discard(request);
        return CompletableFuture.completedFuture(Answers.failed(GrpcStatus.unimplemented(text)));
    }

    private void discard(HttpRequest request) {
        if (!(request.entity() instanceof HttpEntity.Strict)) request.discardEntityBytes(materializer);
    }

    /** The n-th segment of {@code /a/b}, without building strings: the path is a list of slashes and segments. */
    private static String segment(Uri.Path path, int n) {
        var rest = path;
        for (int i = 0; i <= n; i++) {
            if (!rest.startsWithSlash()) return "";
            rest = rest.tail();
            if (i == n) return rest.startsWithSegment() ? (String) rest.head() : "";
            if (rest.startsWithSegment()) rest = rest.tail();
        }
        return "";
    }
}

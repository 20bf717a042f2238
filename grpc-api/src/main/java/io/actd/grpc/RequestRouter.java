package io.actd.grpc;

import io.actd.grpc.http.HttpEndpoints;
import io.actd.grpc.rpc.GrpcHandler;
import io.actd.grpc.rpc.GrpcResponses;
import io.actd.requests.GrpcStatus;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.pekko.http.javadsl.model.AttributeKeys;
import org.apache.pekko.http.javadsl.model.HttpMethods;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.StatusCodes;
import org.apache.pekko.stream.Materializer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Passes the requests that are no gRPC calls to the HTTP endpoints, unless their port or their protocol serves only
 * gRPC.
 *
 * <p>Always produces a response, because the transport does not expect its handler to fail.
 */
record RequestRouter(
        GrpcHandler grpcHandler, HttpEndpoints httpEndpoints, Materializer materializer, TrafficType traffic)
        implements Function<HttpRequest, CompletionStage<HttpResponse>> {
    private static final Logger log = LoggerFactory.getLogger(RequestRouter.class);

    @Override
    public CompletionStage<HttpResponse> apply(HttpRequest request) {
        try {
            return route(request);
        } catch (RuntimeException | StackOverflowError e) {
            return CompletableFuture.completedFuture(internalServerError(e));
        }
    }

    private CompletionStage<HttpResponse> route(HttpRequest request) {
        if (traffic == TrafficType.HTTP) {
            return httpEndpoints.handle(request).exceptionally(RequestRouter::internalServerError);
        }
        if (traffic == TrafficType.GRPC) {
            request.discardEntityBytes(materializer);
            return CompletableFuture.completedFuture(HttpResponse.create()
                    .withStatus(StatusCodes.NOT_FOUND)
                    .withEntity("only gRPC is served here; for HTTP see --listen-client-http-urls\n"));
        }
        boolean post = request.method().equals(HttpMethods.POST);
        // Without TLS, HTTP/2 serves only gRPC (spec wire.md §9).
        boolean secure = request.getAttribute(AttributeKeys.sslSession).isPresent();
        if (isHttp2(request) && (!secure || (post && grpcHandler.hasMethod(request)))) {
            var type = request.entity().getContentType();
            var text = "invalid gRPC request content-type \"" + type + "\"";
            request.discardEntityBytes(materializer);
            var rejected = GrpcResponses.failed(new GrpcStatus(GrpcStatus.INVALID_ARGUMENT, text))
                    .withStatus(415);
            // etcd sends no body. A request for "/" probably comes from a person, so it gets a hint.
            return CompletableFuture.completedFuture(
                    request.getUri().path().equals("/")
                            ? rejected.withEntity("without TLS, HTTP/2 serves only gRPC; use HTTP/1.1"
                                    + " for JSON, /health and /metrics\n")
                            : rejected);
        }
        return httpEndpoints.handle(request).exceptionally(RequestRouter::internalServerError);
    }

    private static boolean isHttp2(HttpRequest request) {
        return request.protocol().value().equals("HTTP/2.0");
    }

    private static HttpResponse internalServerError(Throwable failure) {
        log.error("failed to serve HTTP request", failure);
        return HttpResponse.create().withStatus(StatusCodes.INTERNAL_SERVER_ERROR);
    }
}

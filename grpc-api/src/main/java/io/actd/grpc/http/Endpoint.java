package io.actd.grpc.http;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.pekko.http.javadsl.model.HttpMethods;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;

/** Serves one path, such as {@code /health}. It runs on an event loop, and gets the request without its body. */
@FunctionalInterface
interface Endpoint {
    CompletionStage<HttpResponse> serve(HttpRequest request);

    /** Returns an endpoint that serves GET with the given one, and any other method as etcd does. */
    static Endpoint onlyGet(Endpoint get) {
        return request -> request.method().equals(HttpMethods.GET)
                ? get.serve(request)
                : CompletableFuture.completedFuture(HttpResponses.methodNotAllowed());
    }

    /** Like {@link #onlyGet}, for a response that does not depend on the request. */
    static Endpoint page(Supplier<HttpResponse> response) {
        return onlyGet(request -> CompletableFuture.completedFuture(response.get()));
    }
}

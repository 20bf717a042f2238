package io.actd.node.server;

import io.actd.grpc.http.HttpEndpoints;
import io.actd.grpc.http.PageGuard;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.StatusCodes;
import org.apache.pekko.stream.SystemMaterializer;
import org.jspecify.annotations.Nullable;

/**
 * Serves only the metrics and health endpoints (spec operations.md §7.1, metrics URL).
 *
 * @param endpoints supplies null until the member has opened its store
 * @param waitReason the reason that {@code /health} reports until then
 */
record MetricsHandler(
        ActorSystem<?> system,
        PageGuard pages,
        Supplier<@Nullable HttpEndpoints> endpoints,
        Supplier<String> waitReason)
        implements Function<HttpRequest, CompletionStage<HttpResponse>> {
    private static final Pattern PATHS = Pattern.compile("(?s)/metrics|/health|/(livez|readyz)(/.*)?");

    @Override
    public CompletionStage<HttpResponse> apply(HttpRequest request) {
        boolean served = PATHS.matcher(request.getUri().path()).matches();
        var current = endpoints.get();
        if (served && current != null) return current.handle(request);
        request.discardEntityBytes(SystemMaterializer.get(system).materializer());
        var refusal = pages.refusal(request);
        if (refusal != null) return CompletableFuture.completedFuture(refusal);
        // A restart would not help a member that waits for its peers.
        if (served && request.getUri().path().startsWith("/livez")) {
            return CompletableFuture.completedFuture(HttpResponse.create().withEntity("ok\n"));
        }
        return CompletableFuture.completedFuture(
                served
                        ? HttpEndpoints.starting(waitReason.get())
                        : HttpResponse.create().withStatus(StatusCodes.NOT_FOUND));
    }
}

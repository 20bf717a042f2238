package io.actd.grpc.http;

import io.actd.grpc.call.Exchanges;
import io.actd.grpc.config.ApiConfig;
import io.actd.requests.Caller;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.pekko.http.javadsl.model.HttpMethods;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;

/** Applies the access rules of {@link HttpEndpoints} to a port that has other pages. Thread-safe. */
public final class PortGuard {
    private final AccessRules access;
    private final PageGuard pages;
    private final CertificateGuard certificates;

    /** Takes the host whitelist and the allowed origins from the settings of the client ports. */
    public PortGuard(ApiConfig config) {
        this.access = new AccessRules(
                config.httpAccess().corsOrigins(), config.httpAccess().hostWhitelist());
        this.pages = new PageGuard(config.httpAccess().originPolicy());
        this.certificates = new CertificateGuard(config.certificateLogin().overHttp(), pages);
    }

    /**
     * Passes a request to the handler, and adds the CORS headers to its response. A host outside the whitelist gets 421
     * instead, a foreign web page 403, and a preflight request an empty response.
     *
     * @param request without its body
     */
    public CompletionStage<HttpResponse> serve(
            HttpRequest request, Function<HttpRequest, CompletionStage<HttpResponse>> handler) {
        if (!access.allowsHost(request)) return CompletableFuture.completedFuture(AccessRules.misdirected(request));
        if (request.method().equals(HttpMethods.OPTIONS)) {
            return CompletableFuture.completedFuture(access.withCors(request, HttpResponse.create()));
        }
        var refusal = pages.refusal(request);
        if (refusal != null) return CompletableFuture.completedFuture(refusal);
        return handler.apply(request).thenApply(response -> access.withCors(request, response));
    }

    /** Returns who has sent a request, by its token or else its certificate, as for {@code /metrics}. */
    public Caller caller(HttpRequest request) {
        var token = request.getHeader("Authorization").map(header -> Map.of("authorization", header.value()));
        return Exchanges.caller(certificates.forEndpoint(request), token.orElse(Map.of()));
    }
}

package io.actd.grpc.http;

import com.google.common.base.Suppliers;
import io.actd.grpc.auth.ClientCertificate;
import io.actd.grpc.call.Exchanges;
import io.actd.grpc.config.ApiConfig;
import io.actd.grpc.config.HttpHandler;
import io.actd.grpc.gateway.Gateway;
import io.actd.grpc.metrics.ApiMetrics;
import io.actd.requests.RequestProcessor;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.apache.pekko.http.javadsl.model.AttributeKeys;
import org.apache.pekko.http.javadsl.model.HttpEntities;
import org.apache.pekko.http.javadsl.model.HttpMethods;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.SslSessionInfo;
import org.apache.pekko.http.scaladsl.model.IllegalUriException;
import org.jspecify.annotations.Nullable;

/**
 * Everything on the client port that is not gRPC (spec operations.md §7.2).
 *
 * <p>The JSON gateway and the handlers of extensions are selected by the path as the client wrote it, because the
 * normalized path may name another key.
 */
public final class HttpEndpoints {
    private static final String COMMON_NAME_IGNORED =
            "CommonName of client sending a request against gateway will be ignored and not used as expected\n";

    private final RequestProcessor processor;
    private final AccessRules access;
    private final PageGuard pages;
    private final CertificateGuard certificates;
    private final @Nullable Gateway gateway;
    private final List<HttpHandler> handlers;
    private final Map<String, Endpoint> endpoints = new HashMap<>();

    /**
     * Builds the routes, without opening a port.
     *
     * @param gateway null if the gateway is disabled
     * @param handlers empty if the gateway is disabled
     * @param serving whether all client ports accept connections; the member is neither healthy nor ready while it is
     *     false
     */
    public HttpEndpoints(
            RequestProcessor processor,
            ApiConfig config,
            ApiMetrics metrics,
            @Nullable Gateway gateway,
            List<HttpHandler> handlers,
            BooleanSupplier serving) {
        this.gateway = gateway;
        this.handlers = handlers;
        this.processor = processor;
        this.access = new AccessRules(
                config.httpAccess().corsOrigins(), config.httpAccess().hostWhitelist());
        this.pages = new PageGuard(config.httpAccess().originPolicy());
        this.certificates = new CertificateGuard(config.certificateLogin().overHttp(), pages);
        endpoints.putAll(new HealthEndpoints(processor, metrics, serving).byPath());
        endpoints.put("/metrics", new MetricsEndpoint(metrics, processor)::get);
        endpoints.put("/version", Endpoint.page(this::version));
        endpoints.put("/debug/vars", Endpoint.page(MetricsEndpoint::debugVars));
        if (gateway != null) {
            Supplier<HttpResponse> openApi = Suppliers.memoize(() ->
                    HttpResponses.json(gateway.openApi(processor.settings().serverVersion())));
            endpoints.put("/openapi.json", Endpoint.page(openApi));
        }
    }

    /** Returns the response of {@code /health} and the probes while the member is starting. */
    public static HttpResponse starting(String reason) {
        return HealthEndpoints.body(reason);
    }

    /** Serves a request. Invalid requests get an error response; they never fail the stage. */
    public CompletionStage<HttpResponse> handle(HttpRequest request) {
        if (!access.allowsHost(request)) return completed(request, AccessRules.misdirected(request));
        if (usesCommonNameOnGateway(request)) {
            return completed(request, HttpResponses.plainText(400, COMMON_NAME_IGNORED));
        }
        if (request.method().equals(HttpMethods.OPTIONS)) {
            return completed(request, access.withCors(request, HttpResponse.create()));
        }
        var refusal = refusal(request);
        if (refusal != null) return completed(request, refusal);
        // A call may wait for long, and no budget counts the body from which it was decoded.
        var head = request.withEntity(HttpEntities.EMPTY);
        return respond(request).thenApply(response -> access.withCors(head, response));
    }

    /**
     * Returns the response to a request of a foreign web page, or null. A browser loads the console's scripts with an
     * origin, which differs from the host behind some proxies. These files are the same for everybody.
     */
    private @Nullable HttpResponse refusal(HttpRequest request) {
        var refusal = pages.refusal(request);
        if (refusal == null) return null;
        var handler = handlerOf(request, Exchanges.rawTarget(request));
        return handler == null || handler.authenticates() ? refusal : pages.refusal(request.removeHeader("Origin"));
    }

    /**
     * Returns whether a gateway client may wrongly expect its certificate to authenticate it, as it does over gRPC
     * (spec wire.md §8.6).
     */
    private boolean usesCommonNameOnGateway(HttpRequest request) {
        if (gateway == null
                || certificates.overHttp()
                || !processor.settings().auth().clientCertAuth()
                || !processor.info().authEnabled()) {
            return false;
        }
        var handler = handlerOf(request, Exchanges.rawTarget(request));
        return (handler != null
                        ? handler.authenticates()
                        : RequestTarget.of(request).path().startsWith("/v3/"))
                && request.getAttribute(AttributeKeys.sslSession)
                        .map(SslSessionInfo::getSession)
                        .map(ClientCertificate::of)
                        .filter(certificate -> !certificate.commonName().isEmpty())
                        .isPresent();
    }

    private CompletionStage<HttpResponse> respond(HttpRequest request) {
        var handler = handlerOf(request, Exchanges.rawTarget(request));
        if (handler != null) return handler.handle(certificates.forApi(request));
        var target = RequestTarget.of(request);
        var redirectLocation = target.redirectLocation(gateway != null);
        boolean withLink =
                request.method().equals(HttpMethods.GET) || request.method().equals(HttpMethods.HEAD);
        // For an extension, the normalized path could name another key.
        if (redirectLocation != null && handlerOf(request, redirectLocation) == null) {
            return completed(request, HttpResponses.redirect(redirectLocation, withLink));
        }
        if (gateway != null && target.path().startsWith("/v3/")) {
            return gateway.handle(certificates.forApi(request), target.path());
        }
        var endpoint = endpoints.get(target.path());
        if (endpoint == null) return completed(request, HttpResponses.notFound());
        request.discardEntityBytes(processor.system());
        try {
            return endpoint.serve(certificates.forEndpoint(request.withEntity(HttpEntities.EMPTY)));
        } catch (IllegalUriException e) {
            return CompletableFuture.completedFuture(HttpResponses.plainText(400, "actd: malformed query\n"));
        }
    }

    private @Nullable HttpHandler handlerOf(HttpRequest request, String target) {
        for (var handler : handlers) {
            if (handler.serves(request.method().value(), target)) return handler;
        }
        return null;
    }

    private HttpResponse version() {
        return HttpResponses.json(
                processor.info().versionJson(processor.settings().serverVersion()));
    }

    private CompletionStage<HttpResponse> completed(HttpRequest request, HttpResponse response) {
        request.discardEntityBytes(processor.system());
        return CompletableFuture.completedFuture(response);
    }
}

package io.actd.grpc.http;

import io.actd.actors.request.RequestProcessor;
import io.actd.grpc.auth.CommonName;
import io.actd.grpc.config.ApiConfig;
import io.actd.grpc.gateway.Gateway;
import io.actd.grpc.metrics.ApiMetrics;
import io.actd.grpc.plain.PlainApi;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import org.apache.pekko.http.javadsl.model.AttributeKeys;
import org.apache.pekko.http.javadsl.model.HttpMethods;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.SslSessionInfo;
import org.apache.pekko.stream.Materializer;
import org.jspecify.annotations.Nullable;

/** Everything on the client port that is not gRPC (spec operations.md §7.2). */
public final class HttpEndpoints {
    private static final String OPEN_API = "/openapi.json";
    private static final String COMMON_NAME_IGNORED =
            "CommonName of client sending a request against gateway will be ignored and not used as expected\n";

    private final RequestProcessor processor;
    private final ApiConfig config;
    private final Materializer materializer;
    private final AccessRules access;
    private final HealthEndpoint health;
    private final ProbeEndpoints probes;
    private final MetricsEndpoint metricsEndpoint;
    private final @Nullable Gateway gateway;
    private final @Nullable PlainApi plain;
    private final @Nullable String openApi;
    private final boolean clientCertAuth;
    private final boolean console;

    /**
     * @param gateway null if the gateway is disabled
     * @param plain null if the gateway is disabled
     * @param serving whether all client ports accept connections; the member is neither healthy nor ready while it is
     *     false
     */
    public HttpEndpoints(
            RequestProcessor processor,
            ApiConfig config,
            ApiMetrics metrics,
            Materializer materializer,
            @Nullable Gateway gateway,
            @Nullable PlainApi plain,
            BooleanSupplier serving) {
        this.gateway = gateway;
        this.plain = plain;
        this.clientCertAuth = config.auth().clientCertAuth();
        this.console = gateway != null && config.features().contains(ApiConfig.ApiFeature.CONSOLE);
        this.openApi =
                gateway == null ? null : new String(gateway.openApi(config.serverVersion()), StandardCharsets.UTF_8);
        this.processor = processor;
        this.config = config;
        this.materializer = materializer;
        this.access = new AccessRules(
                config.httpAccess().corsOrigins(), config.httpAccess().hostWhitelist());
        this.health = new HealthEndpoint(processor, metrics, serving);
        this.probes = new ProbeEndpoints(processor, metrics, serving);
        this.metricsEndpoint = new MetricsEndpoint(metrics);
    }

    /** Returns the endpoints of a port that serves only health, version and metrics. */
    public static HttpEndpoints withoutGateway(
            RequestProcessor processor,
            ApiConfig config,
            ApiMetrics metrics,
            Materializer materializer,
            BooleanSupplier serving) {
        return new HttpEndpoints(processor, config, metrics, materializer, null, null, serving);
    }

    /** Returns the response of {@code /health} and the probes while the member is starting. */
    public static HttpResponse starting(String reason) {
        return HealthEndpoint.body(reason);
    }

    /** Serves a request. Invalid requests get an error response; they never fail the stage. */
    public CompletionStage<HttpResponse> handle(HttpRequest request) {
        if (!access.allowsHost(request)) return completed(request, AccessRules.misdirected(request));
        if (usesCommonNameOnGateway(request))
            return completed(request, HttpResponses.plainText(400, COMMON_NAME_IGNORED));
        if (request.method().equals(HttpMethods.OPTIONS)) {
            return completed(request, access.withCors(request, HttpResponse.create()));
        }
        return respond(request).thenApply(response -> access.withCors(request, response));
    }

    /**
     * Whether a gateway client may wrongly expect its certificate to authenticate it, as it does over gRPC (spec
     * wire.md §8.6).
     */
    private boolean usesCommonNameOnGateway(HttpRequest request) {
        if (gateway == null || !clientCertAuth || !processor.info().authEnabled()) return false;
        return (PlainApi.serves(request) || RequestTarget.of(request).path().startsWith("/v3/"))
                && request.getAttribute(AttributeKeys.sslSession)
                        .map(SslSessionInfo::getSession)
                        .map(CommonName::of)
                        .filter(name -> !name.isEmpty())
                        .isPresent();
    }

    private CompletionStage<HttpResponse> respond(HttpRequest request) {
        if (plain != null && PlainApi.serves(request)) return plain.handle(request);
        var target = RequestTarget.of(request);
        var redirectLocation = target.redirectLocation(gateway != null);
        boolean withLink =
                request.method().equals(HttpMethods.GET) || request.method().equals(HttpMethods.HEAD);
        // The normalized path could name another key.
        if (redirectLocation != null && !redirectLocation.startsWith(PlainApi.PATH))
            return completed(request, HttpResponses.redirect(redirectLocation, withLink));
        if (gateway != null && target.path().startsWith("/v3/")) return gateway.handle(request, target.path());
        request.discardEntityBytes(materializer);
        if (console && ConsoleEndpoint.serves(request, target.path()))
            return completed(ConsoleEndpoint.get(request, target.path()));
        return serveEndpoint(request, target.path());
    }

    private CompletionStage<HttpResponse> serveEndpoint(HttpRequest request, String path) {
        boolean known =
                switch (path) {
                    case "/health", "/version", "/metrics", "/debug/vars" -> true;
                    case OPEN_API -> openApi != null;
                    default -> probes.serves(path);
                };
        if (!known) return completed(HttpResponses.notFound());
        if (path.equals("/metrics")) return completed(metricsEndpoint.get(request));
        if (!request.method().equals(HttpMethods.GET)) return completed(HttpResponses.methodNotAllowed());
        return switch (path) {
            case "/health" -> health.get(request.getUri().query());
            case "/version" -> completed(version());
            case "/debug/vars" -> completed(DebugVarsEndpoint.get());
            case OPEN_API -> completed(HttpResponses.json(String.valueOf(openApi)));
            default -> probes.get(path, request.getUri().query());
        };
    }

    private HttpResponse version() {
        var cluster = processor.info().clusterVersion();
        var storage = processor.info().storageVersion();
        return HttpResponses.json("{\"etcdserver\":\"" + config.serverVersion()
                + "\",\"etcdcluster\":\"" + (cluster == null ? "not_decided" : cluster)
                + "\",\"storage\":\"" + (storage == null ? "unknown" : storage) + "\"}");
    }

    private CompletionStage<HttpResponse> completed(HttpRequest request, HttpResponse response) {
        request.discardEntityBytes(materializer);
        return completed(response);
    }

    private static CompletionStage<HttpResponse> completed(HttpResponse response) {
        return CompletableFuture.completedFuture(response);
    }
}

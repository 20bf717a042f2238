package io.actd.node.server;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import io.actd.grpc.http.HttpResponses;
import io.actd.grpc.http.PortGuard;
import io.actd.protocol.RequestException;
import io.actd.requests.RequestProcessor;
import io.actd.statemachine.operation.Permissions;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.http.javadsl.model.ContentTypes;
import org.apache.pekko.http.javadsl.model.HttpEntities;
import org.apache.pekko.http.javadsl.model.HttpMethods;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.StatusCode;
import org.apache.pekko.http.javadsl.model.StatusCodes;
import org.apache.pekko.http.javadsl.model.headers.RawHeader;
import org.apache.pekko.http.javadsl.server.Directives;
import org.apache.pekko.http.javadsl.server.PathMatchers;
import org.apache.pekko.http.javadsl.server.Route;
import org.apache.pekko.management.javadsl.PekkoManagement;
import org.jspecify.annotations.Nullable;

/**
 * Serves a port of Pekko Management: Pekko's own health checks, and the {@link ClusterMembersPage}. No route changes
 * anything. The members need the login that the API requires for their list (spec A-25). Thread-safe.
 */
final class ManagementRoutes implements Function<HttpRequest, CompletionStage<HttpResponse>> {
    /** What exists once the member has opened its store. */
    private record Bound(RequestProcessor processor, ClusterMembersPage page) {}

    private final ActorSystem<?> system;
    private final PortGuard guard;
    private final org.apache.pekko.japi.function.Function<HttpRequest, CompletionStage<HttpResponse>> routes;
    private volatile @Nullable Bound bound;

    ManagementRoutes(ActorSystem<?> system, PortGuard guard) {
        this.system = system;
        this.guard = guard;
        var management = PekkoManagement.get(system);
        var cluster = management
                .settings()
                .getBasePath()
                .map(base -> Directives.pathPrefix(PathMatchers.separateOnSlashes(base), this::members))
                .orElseGet(this::members);
        this.routes = management.getRoutes().orElse(cluster).handler(system);
    }

    /** Serves the members from now on. */
    void bind(RequestProcessor processor, ClusterMembersPage page) {
        bound = new Bound(processor, page);
    }

    @Override
    public CompletionStage<HttpResponse> apply(HttpRequest request) {
        request.discardEntityBytes(system);
        return guard.serve(request.withEntity(HttpEntities.EMPTY), this::route);
    }

    private CompletionStage<HttpResponse> route(HttpRequest request) {
        if (!request.method().equals(HttpMethods.GET)) {
            return CompletableFuture.completedFuture(HttpResponses.methodNotAllowed());
        }
        try {
            return routes.apply(request);
        } catch (Exception e) {
            throw new IllegalStateException("a sealed route turns its exceptions into responses", e);
        }
    }

    private Route members() {
        return Directives.pathPrefix(
                PathMatchers.segment("cluster").slash("members"),
                () -> Directives.concat(
                        Directives.pathEndOrSingleSlash(() -> forUser(page -> json(StatusCodes.OK, page.all()))),
                        // The slashes of an address may be encoded or not.
                        Directives.path(PathMatchers.remaining(), address -> forUser(page -> member(page, address)))));
    }

    private static HttpResponse member(ClusterMembersPage page, String encodedAddress) {
        var address = URLDecoder.decode(encodedAddress, StandardCharsets.UTF_8);
        return page.find(address)
                .map(member -> json(StatusCodes.OK, member))
                .orElseGet(() -> error(StatusCodes.NOT_FOUND, "no member has the address " + address));
    }

    private Route forUser(Function<ClusterMembersPage, HttpResponse> view) {
        var current = bound;
        // A member that has not applied its own addition may not know the users either, and would admit anybody.
        if (current == null || !current.page().hasSelf()) {
            return Directives.complete(error(StatusCodes.SERVICE_UNAVAILABLE, "the member does not know its cluster"));
        }
        return Directives.extractRequest(request -> Directives.completeWithFuture(
                current.processor().permissions(guard.caller(request)).handle((permissions, overload) -> {
                    var refusal = refusal(permissions);
                    return refusal == null ? view.apply(current.page()) : refusal;
                })));
    }

    /**
     * Returns the response to a caller who is no user, or null.
     *
     * @param permissions null if the member was too busy to verify the token
     */
    private static @Nullable HttpResponse refusal(@Nullable Permissions permissions) {
        if (permissions == null) return error(StatusCodes.SERVICE_UNAVAILABLE, "the token could not be verified");
        try {
            permissions.requireUser();
            return null;
        } catch (RequestException e) {
            return error(StatusCodes.UNAUTHORIZED, "send the token or the certificate of a user: " + e.getMessage())
                    .addHeader(RawHeader.create("WWW-Authenticate", "Bearer"));
        }
    }

    private static HttpResponse error(StatusCode status, String message) {
        return json(status, JsonNodeFactory.instance.objectNode().put("message", message));
    }

    private static HttpResponse json(StatusCode status, JsonNode body) {
        return HttpResponse.create().withStatus(status).withEntity(ContentTypes.APPLICATION_JSON, body.toString());
    }
}

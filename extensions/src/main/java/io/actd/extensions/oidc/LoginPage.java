package io.actd.extensions.oidc;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.google.common.io.Resources;
import io.actd.grpc.config.HttpHandler;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.http.javadsl.model.ContentType;
import org.apache.pekko.http.javadsl.model.ContentTypes;
import org.apache.pekko.http.javadsl.model.HttpCharsets;
import org.apache.pekko.http.javadsl.model.HttpEntities;
import org.apache.pekko.http.javadsl.model.HttpEntity;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.MediaTypes;
import org.apache.pekko.http.javadsl.model.headers.RawHeader;
import org.jspecify.annotations.Nullable;

/**
 * Serves the page {@code /oidc/}, which gets a token for the console, with its script and its settings. These are the
 * same for everybody. The browser itself talks to the issuer, so a request never makes the member do that.
 */
record LoginPage(ActorSystem<?> system, OidcSettings settings, OidcSettings.Login login, LoginDiscovery discovery)
        implements HttpHandler {
    private static final String PAGE_PATH = "/oidc/";
    private static final String SCRIPT_PATH = "/oidc/login.js";
    private static final String CONFIG_PATH = "/oidc/config";

    private static final HttpEntity.Strict PAGE = load("ui/index.html", ContentTypes.TEXT_HTML_UTF8);
    private static final HttpEntity.Strict SCRIPT =
            load("ui/login.js", MediaTypes.APPLICATION_JAVASCRIPT.toContentType(HttpCharsets.UTF_8));

    @Override
    public boolean serves(String method, String target) {
        return method.equals("GET")
                && (target.equals(PAGE_PATH)
                        || target.startsWith(PAGE_PATH + "?")
                        || target.equals(SCRIPT_PATH)
                        || target.equals(CONFIG_PATH));
    }

    @Override
    public boolean authenticates() {
        return false;
    }

    @Override
    public CompletionStage<HttpResponse> handle(HttpRequest request) {
        request.discardEntityBytes(system);
        var endpoints = discovery.current();
        var body =
                switch (request.getUri().getPathString()) {
                    case SCRIPT_PATH -> SCRIPT;
                    case CONFIG_PATH -> config(endpoints);
                    default -> PAGE;
                };
        return CompletableFuture.completedFuture(HttpResponse.create()
                .withEntity(body)
                .addHeader(RawHeader.create("Content-Security-Policy", policy(endpoints)))
                .addHeader(RawHeader.create("X-Content-Type-Options", "nosniff"))
                // The URL of the page may have a code.
                .addHeader(RawHeader.create("Referrer-Policy", "strict-origin"))
                .addHeader(RawHeader.create("Cache-Control", "no-store")));
    }

    /** Only this page may call the issuer. The console, which shows untrusted keys and values, may not. */
    private static String policy(@Nullable LoginEndpoints endpoints) {
        return "default-src 'none'; script-src 'self'; connect-src 'self'"
                + (endpoints == null ? "" : " " + endpoints.tokenSource())
                + "; base-uri 'none'; form-action 'none'; frame-ancestors 'none';"
                + " require-trusted-types-for 'script'; trusted-types 'none'";
    }

    private HttpEntity.Strict config(@Nullable LoginEndpoints endpoints) {
        var config = JsonNodeFactory.instance
                .objectNode()
                .put("issuer", settings.issuer())
                .put("clientId", login.clientId())
                .put("scope", String.join(" ", login.scopes()))
                .put("userPrefix", TokenVerifier.USER_PREFIX)
                .put("userClaim", settings.userClaim());
        if (endpoints != null) {
            config.put("authorizationEndpoint", endpoints.authorization().toString());
            config.put("tokenEndpoint", endpoints.token().toString());
        }
        return HttpEntities.create(ContentTypes.APPLICATION_JSON, config.toString());
    }

    private static HttpEntity.Strict load(String name, ContentType type) {
        try {
            return HttpEntities.create(type, Resources.toByteArray(Resources.getResource(LoginPage.class, name)));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}

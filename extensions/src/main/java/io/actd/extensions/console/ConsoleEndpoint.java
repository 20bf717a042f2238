package io.actd.extensions.console;

import static io.actd.grpc.call.Exchanges.header;
import static org.apache.pekko.http.javadsl.server.Directives.path;

import com.google.common.hash.Hashing;
import com.google.common.io.Resources;
import io.actd.extensions.api.TerminalText;
import io.actd.grpc.config.HttpHandler;
import io.actd.grpc.http.HttpResponses;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.http.javadsl.model.ContentType;
import org.apache.pekko.http.javadsl.model.HttpEntities;
import org.apache.pekko.http.javadsl.model.HttpEntity;
import org.apache.pekko.http.javadsl.model.HttpHeader;
import org.apache.pekko.http.javadsl.model.HttpMethods;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.StatusCodes;
import org.apache.pekko.http.javadsl.model.headers.RawHeader;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves the static files of the web console under {@code /ui/} (docs/how-to/console.md). The console has no API of its
 * own: it calls the JSON gateway. Only the files listed here are served, and each is read on its first request.
 */
record ConsoleEndpoint(ActorSystem<?> system) implements HttpHandler {
    private static final Logger log = LoggerFactory.getLogger(ConsoleEndpoint.class);

    /** Leaves out the paths that are not normalized, which the core redirects. */
    private static final Pattern PATHS = Pattern.compile("/(ui(?:/\\w[^/?]*+)*+/?)?(\\?.*)?");

    private static final String DIRECTORY = "ui/";
    private static final Set<String> FILES = Set.of(
            "index.html",
            "icon.svg",
            "console.css",
            "access.js",
            "api.js",
            "app.js",
            "auth.js",
            "bytes.js",
            "charts.js",
            "clients.js",
            "code.js",
            "components.js",
            "editor.js",
            "entity.js",
            "folder.js",
            "format.js",
            "history.js",
            "keys.js",
            "kubernetes.js",
            LayoutModule.NAME,
            "leases.js",
            "maintenance.js",
            "overview.js",
            "pekko.js",
            "roles.js",
            "services.js",
            "snapshot.js",
            "sso.js",
            "transfer.js",
            "tree.js",
            "undo.js",
            "usage.js",
            "users.js",
            "values.js");
    private static final String WEBJARS = "/META-INF/resources/webjars/";
    private static final String CODEMIRROR = WEBJARS + "codemirror/5.65.19/";
    /** The versions are those in the POM. */
    static final Map<String, String> LIBRARIES = Map.ofEntries(
            Map.entry("lib/preact.js", "/META-INF/resources/_static/htm/3.1.1/preact/standalone.module.js"),
            Map.entry("lib/codemirror.js", CODEMIRROR + "lib/codemirror.js"),
            Map.entry("lib/codemirror.css", CODEMIRROR + "lib/codemirror.css"),
            Map.entry("lib/codemirror-json.js", CODEMIRROR + "mode/javascript/javascript.js"),
            Map.entry("lib/codemirror-yaml.js", CODEMIRROR + "mode/yaml/yaml.js"),
            Map.entry("lib/uplot.js", WEBJARS + "uplot/1.6.30/dist/uPlot.esm.js"),
            Map.entry("lib/uplot.css", WEBJARS + "uplot/1.6.30/dist/uPlot.min.css"),
            Map.entry("lib/diff.js", WEBJARS + "diff/8.0.4/dist/diff.min.js"));

    /** Keys and values are untrusted. With Trusted Types and no policy, the browser rejects all HTML from strings. */
    private static final List<HttpHeader> HEADERS = List.of(
            RawHeader.create(
                    "Content-Security-Policy",
                    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self';"
                            + " base-uri 'none'; form-action 'none'; frame-ancestors 'none';"
                            + " require-trusted-types-for 'script'; trusted-types 'none'"),
            RawHeader.create("X-Frame-Options", "DENY"),
            RawHeader.create("X-Content-Type-Options", "nosniff"),
            RawHeader.create("Referrer-Policy", "same-origin"),
            RawHeader.create("Cache-Control", "no-cache"));

    private record StaticFile(HttpEntity.Strict entity, String etag) {}

    private static final Map<String, StaticFile> LOADED = new ConcurrentHashMap<>();

    @Override
    public boolean serves(String method, String target) {
        return PATHS.matcher(target).matches();
    }

    /**
     * Returns whether the path belongs to the console. Only a browser gets a response for the root, because a load
     * balancer would take any response there as a sign of health.
     */
    @Override
    public boolean servesWithoutQuorum(String path, String accept) {
        return path.equals("/")
                ? accept.contains("text/html")
                : PATHS.matcher(path).matches();
    }

    @Override
    public boolean authenticates() {
        return false;
    }

    @Override
    public void onListening(List<String> urls) {
        for (var url : urls) {
            if (url.startsWith("http")) {
                log.atInfo()
                        .addKeyValue("url", url + "/ui/")
                        .addArgument(new TerminalText("  Console         " + url + "/ui/"))
                        .log("serving the web console");
            }
        }
    }

    @Override
    public CompletionStage<HttpResponse> handle(HttpRequest request) {
        request.discardEntityBytes(system);
        return CompletableFuture.completedFuture(respond(request));
    }

    private static HttpResponse respond(HttpRequest request) {
        var path = request.getUri().getPathString();
        // Only browsers are redirected from the root. Other clients get 404, as from etcd.
        if (path.equals("/") && !header(request, "Accept").contains("text/html")) return HttpResponses.notFound();
        if (!List.of(HttpMethods.GET, HttpMethods.HEAD).contains(request.method())) {
            return HttpResponses.methodNotAllowed();
        }
        // The location is relative, so that it also works behind a proxy that adds a prefix.
        if (!path.startsWith("/ui/")) return HttpResponses.redirect("ui/", false);
        return file(request, path.equals("/ui/") ? "index.html" : path.substring("/ui/".length()));
    }

    private static HttpResponse file(HttpRequest request, String name) {
        if (!FILES.contains(name) && !LIBRARIES.containsKey(name)) return HttpResponses.notFound();
        var file = LOADED.computeIfAbsent(name, ConsoleEndpoint::load);
        var response = HttpResponse.create().addHeaders(HEADERS).addHeader(RawHeader.create("ETag", file.etag()));
        return header(request, "If-None-Match").contains(file.etag())
                ? response.withStatus(StatusCodes.NOT_MODIFIED)
                : response.withEntity(file.entity());
    }

    private static StaticFile load(String name) {
        var bytes =
                name.equals(LayoutModule.NAME) ? LayoutModule.source().getBytes(StandardCharsets.UTF_8) : read(name);
        var etag = "\"" + Hashing.farmHashFingerprint64().hashBytes(bytes) + "\"";
        return new StaticFile(HttpEntities.create(type(name), bytes), etag);
    }

    private static byte[] read(String name) {
        try {
            var url = Resources.getResource(ConsoleEndpoint.class, LIBRARIES.getOrDefault(name, DIRECTORY + name));
            return Resources.toByteArray(url);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static ContentType type(String name) {
        var extension = name.substring(name.lastIndexOf('.') + 1);
        return extension.equals("svg")
                ? HttpResponses.type("image/svg+xml")
                : HttpResponses.type("text/" + (extension.equals("js") ? "javascript" : extension) + "; charset=utf-8");
    }
}

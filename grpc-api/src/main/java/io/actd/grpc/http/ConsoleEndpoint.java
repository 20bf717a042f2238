package io.actd.grpc.http;

import com.google.common.hash.Hashing;
import com.google.common.io.Resources;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.pekko.http.javadsl.model.ContentType;
import org.apache.pekko.http.javadsl.model.HttpEntities;
import org.apache.pekko.http.javadsl.model.HttpEntity;
import org.apache.pekko.http.javadsl.model.HttpHeader;
import org.apache.pekko.http.javadsl.model.HttpMethods;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.StatusCodes;
import org.apache.pekko.http.javadsl.model.headers.RawHeader;

/**
 * Serves the static files of the web console under {@code /ui/} (docs/how-to/console.md). The console has no API of its
 * own: it calls the JSON gateway. Only the files listed here are served, and each is read on its first request.
 */
final class ConsoleEndpoint {
    private static final String PATH = "/ui/";
    private static final String DIRECTORY = "/io/actd/grpc/console/";
    private static final Set<String> FILES = Set.of(
            "index.html",
            "icon.svg",
            "console.css",
            "access.js",
            "api.js",
            "app.js",
            "bytes.js",
            "components.js",
            "editor.js",
            "format.js",
            "history.js",
            "keys.js",
            "leases.js",
            "overview.js",
            "services.js",
            "transfer.js",
            "tree.js",
            "usage.js",
            "values.js");
    /** The versions are those in the POM. */
    private static final Map<String, String> LIBRARIES = Map.of(
            "lib/preact.js", "/META-INF/resources/_static/htm/3.1.1/preact/standalone.module.js",
            "lib/uplot.js", "/META-INF/resources/webjars/uplot/1.6.30/dist/uPlot.esm.js",
            "lib/uplot.css", "/META-INF/resources/webjars/uplot/1.6.30/dist/uPlot.min.css",
            "lib/diff.js", "/META-INF/resources/webjars/diff/5.1.0/lib/index.mjs");

    /** Keys and values are untrusted. With Trusted Types and no policy, the browser rejects all HTML from strings. */
    private static final List<HttpHeader> HEADERS = List.of(
            RawHeader.create(
                    "Content-Security-Policy",
                    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self';"
                            + " base-uri 'none'; form-action 'none'; frame-ancestors 'none';"
                            + " require-trusted-types-for 'script'; trusted-types 'none'"),
            RawHeader.create("X-Frame-Options", "DENY"),
            RawHeader.create("X-Content-Type-Options", "nosniff"),
            RawHeader.create("Referrer-Policy", "no-referrer"),
            RawHeader.create("Cache-Control", "no-cache"));

    private record StaticFile(HttpEntity.Strict entity, String etag) {}

    private static final Map<String, StaticFile> LOADED = new ConcurrentHashMap<>();

    private ConsoleEndpoint() {}

    /** Only browsers are redirected from {@code /}. Other clients get 404, as from etcd. */
    static boolean serves(HttpRequest request, String path) {
        return path.startsWith(PATH)
                || path.equals("/ui")
                || (path.equals("/") && header(request, "Accept").contains("text/html"));
    }

    static HttpResponse get(HttpRequest request, String path) {
        if (!request.method().equals(HttpMethods.GET) && !request.method().equals(HttpMethods.HEAD))
            return HttpResponses.methodNotAllowed();
        // Relative, so that it also works behind a proxy that adds a prefix.
        if (!path.startsWith(PATH)) return HttpResponses.redirect("ui/", false);
        var name = path.equals(PATH) ? "index.html" : path.substring(PATH.length());
        if (!FILES.contains(name) && !LIBRARIES.containsKey(name)) return HttpResponses.notFound();
        var file = LOADED.computeIfAbsent(name, ConsoleEndpoint::load);
        var response = HttpResponse.create().addHeaders(HEADERS).addHeader(RawHeader.create("ETag", file.etag()));
        return header(request, "If-None-Match").contains(file.etag())
                ? response.withStatus(StatusCodes.NOT_MODIFIED)
                : response.withEntity(file.entity());
    }

    private static StaticFile load(String name) {
        try {
            var url = Resources.getResource(ConsoleEndpoint.class, LIBRARIES.getOrDefault(name, DIRECTORY + name));
            var bytes = Resources.toByteArray(url);
            var etag = "\"" + Hashing.farmHashFingerprint64().hashBytes(bytes) + "\"";
            return new StaticFile(HttpEntities.create(type(name), bytes), etag);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static ContentType type(String name) {
        var extension = name.substring(name.lastIndexOf('.') + 1);
        return extension.equals("svg")
                ? HttpResponses.type("image", "svg+xml")
                : HttpResponses.type("text", extension.equals("js") ? "javascript" : extension, "charset", "utf-8");
    }

    private static String header(HttpRequest request, String name) {
        return request.getHeader(name).map(HttpHeader::value).orElse("");
    }
}

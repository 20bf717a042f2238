package io.actd.grpc.http;

import com.google.common.io.Files;
import io.actd.grpc.call.Exchanges;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.jspecify.annotations.Nullable;

/**
 * The target of a request. Over HTTP/1 it is as the client wrote it, not as pekko-http normalizes it.
 *
 * @param path decoded
 * @param query with its question mark, empty if there is none
 */
public record RequestTarget(String path, String query) {
    private static final String OLD_GATEWAY = "/v3beta/";

    static RequestTarget of(HttpRequest request) {
        var raw = Exchanges.rawTarget(request);
        int queryStart = raw.indexOf('?');
        var path = decoded(queryStart < 0 ? raw : raw.substring(0, queryStart));
        if (path.startsWith(OLD_GATEWAY)) path = "/v3/" + path.substring(OLD_GATEWAY.length());
        return new RequestTarget(path, queryStart < 0 ? "" : raw.substring(queryStart));
    }

    private static String decoded(String path) {
        return path.indexOf('%') < 0 ? path : URLDecoder.decode(path.replace("+", "%2B"), StandardCharsets.UTF_8);
    }

    /** Returns where to redirect the client if the path is not normalized, else null (spec wire.md §8.1). */
    @Nullable
    String redirectLocation(boolean gateway) {
        if (gateway && path.equals("/v3")) return "/v3/" + query;
        if (!path.contains("//") && !path.contains("/.")) return null;
        var normalized = Files.simplifyPath("/" + path);
        if (path.endsWith("/") && normalized.length() > 1) normalized += "/";
        return normalized.equals(path) ? null : encoded(normalized) + query;
    }

    private static String encoded(String path) {
        try {
            return new URI(null, null, path, null).toASCIIString();
        } catch (URISyntaxException e) {
            throw new IllegalStateException("failed to encode redirect path", e);
        }
    }
}

package io.actd.grpc.http;

import io.actd.grpc.call.Metadata;
import java.util.List;
import org.apache.pekko.http.javadsl.model.AttributeKeys;
import org.apache.pekko.http.javadsl.model.HttpRequest;

/**
 * Decides whether the certificate of a connection identifies the user of an HTTP request. Its holder may not be the
 * author of the request: a browser presents it for any page, and a proxy for all its clients.
 *
 * @param overHttp whether the operator lets certificates log in to the API over HTTP
 */
record CertificateGuard(boolean overHttp, PageGuard pages) {
    private static final List<String> PROXY_HEADERS =
            List.of("Forwarded", "Via", "X-Forwarded-For", "X-Forwarded-Host", "X-Forwarded-Proto", "X-Real-IP");

    /** Returns a request for the API, with {@link Metadata#LOGIN_SESSION} if its certificate counts. */
    HttpRequest forApi(HttpRequest request) {
        return overHttp && !isFromProxy(request) ? forEndpoint(request) : request;
    }

    /** Like {@link #forApi}, for an endpoint that only shows more to a user, as {@code /metrics} does. */
    HttpRequest forEndpoint(HttpRequest request) {
        var tls = request.getAttribute(AttributeKeys.sslSession);
        if (tls.isEmpty() || !pages.allowsCertificate(request)) return request;
        return request.addAttribute(Metadata.LOGIN_SESSION, tls.get().getSession());
    }

    private static boolean isFromProxy(HttpRequest request) {
        return PROXY_HEADERS.stream().anyMatch(name -> request.getHeader(name).isPresent());
    }
}

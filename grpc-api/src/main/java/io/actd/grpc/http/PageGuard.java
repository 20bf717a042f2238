package io.actd.grpc.http;

import io.actd.grpc.call.Exchanges;
import io.actd.protocol.OriginPolicy;
import org.apache.pekko.http.javadsl.model.HttpHeader;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.jspecify.annotations.Nullable;

/** Applies an {@link OriginPolicy} to requests in pekko-http's model. */
public record PageGuard(OriginPolicy policy) {
    /**
     * Returns the 403 response to a request of a foreign web page, or null if the request may be served. Without the
     * attribute {@link Exchanges#LOCAL_PORT}, the port in the URL counts as the server's own.
     */
    public @Nullable HttpResponse refusal(HttpRequest request) {
        var text = policy.refusal(head(request));
        return text == null ? null : HttpResponses.plainText(403, text);
    }

    /** Returns false if a foreign page may have made a browser send this request with its user's certificate. */
    boolean allowsCertificate(HttpRequest request) {
        return policy.allowsAmbientCredentials(head(request));
    }

    private static OriginPolicy.Request head(HttpRequest request) {
        var uri = request.getUri();
        boolean tls = uri.getScheme().equals("https");
        int port = uri.port();
        var authority = port == (tls ? 443 : 80) ? uri.host().toString() : uri.host() + ":" + port;
        return new OriginPolicy.Request(
                request.method().value(),
                name -> request.getHeader(name).map(HttpHeader::value).orElse(null),
                authority,
                tls,
                request.getAttribute(Exchanges.LOCAL_PORT).orElse(port));
    }
}

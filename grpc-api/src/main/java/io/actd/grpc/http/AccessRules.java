package io.actd.grpc.http;

import static io.actd.grpc.call.Exchanges.header;

import io.actd.protocol.OriginPolicy;
import java.util.Arrays;
import java.util.Set;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.scaladsl.model.HttpHeader;
import org.apache.pekko.http.scaladsl.model.headers.RawHeader;
import scala.collection.immutable.List;
import scala.jdk.javaapi.CollectionConverters;

/** The host whitelist and the CORS policy of the HTTP endpoints (spec OP-77, OP-78). */
record AccessRules(Set<String> origins, Set<String> hosts) {
    private static final String ANY = OriginPolicy.ANY;
    private static final List<HttpHeader> ANY_ORIGIN_HEADERS = cors(ANY);

    /**
     * Returns whether the request's host name may be served. Over TLS any host name is accepted, because the
     * certificate already authenticates the server.
     */
    boolean allowsHost(HttpRequest request) {
        if (hosts.isEmpty()
                || hosts.contains(ANY)
                || request.getUri().getScheme().equals("https")) {
            return true;
        }
        var host = request.getUri().host().address();
        return hosts.contains(host);
    }

    /**
     * Returns the 421 response to a host name that is not in the whitelist. The body explains the rejection, because
     * the reader may be the operator who configured the list.
     */
    static HttpResponse misdirected(HttpRequest request) {
        var host = request.getUri().host().address();
        return HttpResponses.plainText(
                421,
                "actd does not serve requests for the host name \"" + host + "\".\n"
                        + "It is not in --host-whitelist, which guards against DNS rebinding (CVE-2018-5702).\n");
    }

    /** Adds the CORS headers if the request's origin is listed. */
    HttpResponse withCors(HttpRequest request, HttpResponse response) {
        if (origins.contains(ANY)) return with(ANY_ORIGIN_HEADERS, response);
        if (origins.isEmpty()) return response;
        var origin = header(request, "Origin");
        return origins.contains(origin) ? with(cors(origin), response) : response;
    }

    private static List<HttpHeader> cors(String origin) {
        var headers = Arrays.<HttpHeader>asList(
                new RawHeader("Access-Control-Allow-Origin", origin),
                new RawHeader("Access-Control-Allow-Methods", "POST, GET, OPTIONS, PUT, DELETE"),
                new RawHeader("Access-Control-Allow-Headers", "accept, content-type, authorization"));
        return CollectionConverters.asScala(headers).toList();
    }

    /**
     * Appends the CORS headers through the Scala API. Java's {@code addHeaders} would copy all headers several times.
     */
    private static HttpResponse with(List<HttpHeader> cors, HttpResponse response) {
        var own = (org.apache.pekko.http.scaladsl.model.HttpResponse) response;
        return own.withHeaders(cors.prependedAll(own.headers()));
    }
}

package io.actd.grpc.transport;

import com.google.common.base.CharMatcher;
import io.actd.grpc.call.Exchanges;
import io.actd.grpc.rpc.GrpcResponses;
import io.actd.requests.Caller;
import io.actd.requests.GrpcStatus;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map.Entry;
import java.util.function.Function;
import org.apache.pekko.http.javadsl.model.AttributeKeys;
import org.apache.pekko.http.javadsl.model.ContentType;
import org.apache.pekko.http.javadsl.model.ContentTypes;
import org.apache.pekko.http.javadsl.model.HttpHeader;
import org.apache.pekko.http.javadsl.model.HttpMethods;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.RequestEntity;
import org.apache.pekko.http.javadsl.model.Uri;
import org.apache.pekko.http.javadsl.model.headers.RawHeader;
import org.apache.pekko.http.javadsl.model.headers.RawRequestURI;
import org.apache.pekko.http.scaladsl.model.AttributeKey;
import org.apache.pekko.http.scaladsl.model.IllegalUriException;
import org.jspecify.annotations.Nullable;
import scala.collection.immutable.Map;
import scala.jdk.javaapi.CollectionConverters;

/**
 * The method, target and header fields of a request, and their conversion to pekko-http's model. Errors have grpc-go's
 * texts.
 */
final class RequestHead {
    /** Names, values and 32 bytes for each field (RFC 9113 §6.5.2). */
    static final int MAX_BYTES = 1 << 21;

    static final int MAX_FIELDS = 250;

    /** pekko-http normalizes a path recursively. */
    private static final int MAX_SEGMENTS = 4096;

    private static final int FIELD_BYTES = 32;
    private static final String GRPC_TYPE = "application/grpc";
    private static final Uri UNKNOWN_HOST = Uri.create("http://unknown.invalid");

    /** The request does not reach the handler. */
    static final class RejectedException extends Exception {
        final transient HttpResponse response;

        RejectedException(int httpStatus, GrpcStatus status) {
            super(status.message(), null, false, false);
            this.response = GrpcResponses.failed(status).withStatus(httpStatus);
        }

        /** Creates a rejection in plain text, for a client that would not show a gRPC status. */
        RejectedException(int httpStatus, String text) {
            super(text, null, false, false);
            this.response = HttpResponse.create().withStatus(httpStatus).withEntity(text + "\n");
        }
    }

    private final String method;
    private final String target;
    private final @Nullable CharSequence authority;
    private final List<HttpHeader> headers = new ArrayList<>();
    private String contentType = "";
    private final boolean isGrpc;
    private int sizeBytes;

    RequestHead(
            String method,
            String target,
            @Nullable CharSequence authority,
            Iterable<? extends Entry<? extends CharSequence, ? extends CharSequence>> fields) {
        this.method = method;
        this.target = target;
        this.authority = authority;
        this.sizeBytes = target.length();
        for (var field : fields) {
            sizeBytes += field.getKey().length() + field.getValue().length() + FIELD_BYTES;
            if (field.getKey().charAt(0) == ':' || headers.size() > MAX_FIELDS) continue;
            var name = field.getKey().toString();
            if (!name.equalsIgnoreCase("content-type")) {
                headers.add(RawHeader.create(name, field.getValue().toString()));
            } else if (contentType.isEmpty()) {
                contentType = field.getValue().toString();
            }
        }
        this.isGrpc = contentType.startsWith(GRPC_TYPE)
                && (contentType.length() == GRPC_TYPE.length()
                        || "+;".indexOf(contentType.charAt(GRPC_TYPE.length())) >= 0);
    }

    int sizeBytes() {
        return sizeBytes;
    }

    String path() {
        int query = target.indexOf('?');
        return query < 0 ? target : target.substring(0, query);
    }

    /** Returns the first value of a field, or null. */
    @Nullable
    String field(String name) {
        for (var header : headers) {
            if (header.name().equalsIgnoreCase(name)) return header.value();
        }
        return null;
    }

    @Nullable
    String token() {
        var token = field("token");
        return token != null ? token : field("authorization");
    }

    boolean isGet() {
        return method.equals("GET");
    }

    boolean isPut() {
        return method.equals("PUT");
    }

    boolean isHead() {
        return method.equals("HEAD");
    }

    static RejectedException tooLarge() {
        var text = "actd: received metadata larger than max (" + MAX_BYTES + " bytes, " + MAX_FIELDS + " fields)";
        return new RejectedException(431, new GrpcStatus(GrpcStatus.RESOURCE_EXHAUSTED, text));
    }

    /**
     * Builds the request for the handler.
     *
     * @param template has the protocol and the attributes of the connection
     * @param body creates the entity of the given type
     * @throws RejectedException if it has too many fields or an unknown method, or is malformed
     */
    HttpRequest toRequest(
            HttpRequest template,
            Caller.Origin origin,
            RequestClassifier.Route route,
            Function<ContentType, RequestEntity> body)
            throws RejectedException {
        if (headers.size() > MAX_FIELDS) throw tooLarge();
        try {
            if (isGrpc() && template.protocol().value().equals("HTTP/2.0")) {
                return grpcRequest(template, origin, route, body);
            }
            var known = HttpMethods.lookup(method)
                    .orElseThrow(() ->
                            new RejectedException(501, GrpcStatus.unimplemented("unknown HTTP method " + method)));
            if (CharMatcher.is('/').countIn(path()) > MAX_SEGMENTS) {
                throw new RejectedException(414, "actd: the path has more than " + MAX_SEGMENTS + " segments");
            }
            headers.addFirst(RawRequestURI.create(target));
            return template.addAttribute(Exchanges.ORIGIN, origin)
                    .withMethod(known)
                    .withUri(uri(template.getAttribute(AttributeKeys.sslSession).isPresent()))
                    .withHeaders(headers)
                    .withEntity(body.apply(parsedContentType()));
        } catch (IllegalUriException e) {
            throw new RejectedException(
                    400, "actd: malformed URL; encode percent signs and characters that are not ASCII");
        } catch (IllegalArgumentException e) {
            throw new RejectedException(400, GrpcStatus.internal("malformed request: " + e.getMessage()));
        }
    }

    boolean isGrpc() {
        return isGrpc;
    }

    /** Builds a gRPC request. Uses Scala's constructor, because each method of the Java API would copy the request. */
    @SuppressWarnings("unchecked") // each type of the Java API is implemented by the Scala type of the same name
    private HttpRequest grpcRequest(
            HttpRequest template,
            Caller.Origin origin,
            RequestClassifier.Route route,
            Function<ContentType, RequestEntity> body)
            throws RejectedException {
        if (!method.equals("POST")) {
            var text = "Received a HEADERS frame with :method \"" + method + "\" which should be POST";
            throw new RejectedException(405, GrpcStatus.internal(text));
        }
        var connection = (org.apache.pekko.http.scaladsl.model.HttpRequest) template;
        var attributes = with(connection.attributes(), Exchanges.ORIGIN, origin);
        var uri = route.grpcUri();
        if (uri != null && route.method() != null && target.indexOf('?') < 0) {
            attributes = with(attributes, Exchanges.METHOD, route.method());
        } else {
            int slash = target.lastIndexOf('/');
            if (slash <= 1 || slash == target.length() - 1 || target.charAt(0) != '/') {
                throw new RejectedException(200, GrpcStatus.unimplemented("malformed method name: \"" + target + "\""));
            }
            uri = grpcUri(target);
        }
        return new org.apache.pekko.http.scaladsl.model.HttpRequest(
                org.apache.pekko.http.scaladsl.model.HttpMethods.POST(),
                uri.asScala(),
                CollectionConverters.asScala((List<org.apache.pekko.http.scaladsl.model.HttpHeader>) (List<?>) headers)
                        .toList(),
                attributes,
                (org.apache.pekko.http.scaladsl.model.RequestEntity) body.apply(GrpcResponses.GRPC),
                connection.protocol());
    }

    @SuppressWarnings("unchecked") // Scala's signature loses the type of the map
    private static Map<AttributeKey<?>, Object> with(
            Map<AttributeKey<?>, ?> attributes, org.apache.pekko.http.javadsl.model.AttributeKey<?> key, Object value) {
        return (Map<AttributeKey<?>, Object>) attributes.updated((AttributeKey<?>) key, value);
    }

    /**
     * Returns the URI for the name of a gRPC method. In gRPC the path is the name {@code /service/method}, not a URL,
     * and the authority is ignored.
     */
    static Uri grpcUri(String name) {
        int slash = name.lastIndexOf('/');
        return UNKNOWN_HOST.addPathSegment(name.substring(1, slash)).addPathSegment(name.substring(slash + 1));
    }

    private Uri uri(boolean secure) {
        var scheme = secure ? "https" : "http";
        if (!target.startsWith("/")) {
            var absolute = Uri.create(target, StandardCharsets.UTF_8, Uri.RELAXED);
            return absolute.isAbsolute() ? absolute.scheme(scheme) : absolute;
        }
        var origin = origin(scheme);
        return Uri.create(scheme + "://host" + target, StandardCharsets.UTF_8, Uri.RELAXED)
                .host(origin.host())
                .port(origin.port());
    }

    /**
     * Returns a URI with the request's authority. An absent or malformed authority becomes a host that does not exist.
     * HTTP/1.0 needs none.
     */
    private Uri origin(String scheme) {
        try {
            var origin = authority == null ? UNKNOWN_HOST : Uri.create(scheme + "://" + authority);
            return origin.host().isEmpty() ? UNKNOWN_HOST : origin;
        } catch (IllegalUriException e) {
            return UNKNOWN_HOST;
        }
    }

    private ContentType parsedContentType() {
        if (contentType.isEmpty()) return ContentTypes.APPLICATION_OCTET_STREAM;
        var parsed = org.apache.pekko.http.scaladsl.model.ContentType.parse(contentType)
                .toOption();
        return parsed.isEmpty() ? ContentTypes.APPLICATION_OCTET_STREAM : parsed.get();
    }
}

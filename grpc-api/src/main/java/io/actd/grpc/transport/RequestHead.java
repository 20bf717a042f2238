package io.actd.grpc.transport;

import com.google.common.base.CharMatcher;
import io.actd.grpc.call.Exchanges;
import io.actd.grpc.rpc.GrpcHeaders;
import io.actd.grpc.rpc.GrpcResponses;
import io.actd.requests.Caller;
import io.actd.requests.GrpcStatus;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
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
import org.apache.pekko.http.scaladsl.model.IllegalUriException;
import org.jspecify.annotations.Nullable;

/**
 * The method, target and header fields of a request, and their conversion for its handler. Errors have grpc-go's texts.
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
    private final String contentType;
    private final boolean isGrpc;
    private final GrpcHeaders known = new GrpcHeaders();

    /** Empty for a gRPC call, which needs only the {@link #known} fields. */
    private final List<HttpHeader> headers = new ArrayList<>(0);

    private int fieldCount;
    private int sizeBytes;

    /**
     * Reads the fields of a request, in one pass.
     *
     * @param contentType the first value of that field; null if there is none
     * @param mayBeGrpc whether the port and the protocol serve this request as a gRPC call, if it has that content type
     */
    RequestHead(
            String method,
            String target,
            @Nullable CharSequence authority,
            @Nullable CharSequence contentType,
            boolean mayBeGrpc,
            Iterable<? extends Entry<? extends CharSequence, ? extends CharSequence>> fields) {
        this.method = method;
        this.target = target;
        this.authority = authority;
        this.contentType = contentType == null ? "" : contentType.toString();
        this.isGrpc = mayBeGrpc && isGrpcType(this.contentType);
        this.sizeBytes = target.length();
        for (var field : fields) {
            sizeBytes += field.getKey().length() + field.getValue().length() + FIELD_BYTES;
            if (field.getKey().charAt(0) == ':' || fieldCount > MAX_FIELDS) continue;
            add(field.getKey().toString(), field.getValue().toString());
        }
    }

    private static boolean isGrpcType(String type) {
        return type.startsWith(GRPC_TYPE)
                && (type.length() == GRPC_TYPE.length() || "+;".indexOf(type.charAt(GRPC_TYPE.length())) >= 0);
    }

    private void add(String name, String value) {
        var lowercaseName = name.toLowerCase(Locale.ROOT);
        if (lowercaseName.equals("content-type")) return;
        fieldCount++;
        known.add(lowercaseName, value);
        if (!isGrpc) headers.add(RawHeader.create(name, value));
    }

    int sizeBytes() {
        return sizeBytes;
    }

    /** Returns the target without its query. That of a gRPC call is a name, which has none. */
    String path() {
        int query = isGrpc ? -1 : target.indexOf('?');
        return query < 0 ? target : target.substring(0, query);
    }

    /** Returns the first value of a field; null if it is absent, or if this is a gRPC call. */
    @Nullable
    String field(String name) {
        for (var header : headers) {
            if (header.name().equalsIgnoreCase(name)) return header.value();
        }
        return null;
    }

    @Nullable
    String token() {
        return known.metadata().token();
    }

    /** Returns the time that the call may take; negative if there is no valid limit. */
    long timeoutNanos() {
        return known.metadata().timeoutNanos();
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
     * Returns the fields of a gRPC call.
     *
     * @throws RejectedException if there are too many, or the method is not POST
     */
    GrpcHeaders grpcHeaders() throws RejectedException {
        if (fieldCount > MAX_FIELDS) throw tooLarge();
        if (method.equals("POST")) return known;
        var text = "Received a HEADERS frame with :method \"" + method + "\" which should be POST";
        throw new RejectedException(405, GrpcStatus.internal(text));
    }

    /**
     * Builds a request that is no gRPC call.
     *
     * @param template has the protocol and the attributes of the connection
     * @param body creates the entity of the given type
     * @throws RejectedException if it has too many fields or an unknown method, or is malformed
     */
    HttpRequest toRequest(HttpRequest template, Caller.Origin origin, Function<ContentType, RequestEntity> body)
            throws RejectedException {
        if (fieldCount > MAX_FIELDS) throw tooLarge();
        try {
            var httpMethod = HttpMethods.lookup(method)
                    .orElseThrow(() ->
                            new RejectedException(501, GrpcStatus.unimplemented("unknown HTTP method " + method)));
            if (CharMatcher.is('/').countIn(path()) > MAX_SEGMENTS) {
                throw new RejectedException(414, "actd: the path has more than " + MAX_SEGMENTS + " segments");
            }
            headers.addFirst(RawRequestURI.create(target));
            return template.addAttribute(Exchanges.ORIGIN, origin)
                    .withMethod(httpMethod)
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

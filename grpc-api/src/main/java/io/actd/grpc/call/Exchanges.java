package io.actd.grpc.call;

import io.actd.protocol.ExtensionApi;
import io.actd.requests.Caller;
import io.actd.requests.GrpcStatus;
import io.actd.requests.ResponseBody;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.apache.pekko.http.javadsl.model.AttributeKey;
import org.apache.pekko.http.javadsl.model.HttpEntity;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.headers.RawHeader;
import org.apache.pekko.stream.javadsl.Source;
import org.apache.pekko.util.ByteString;
import org.jspecify.annotations.Nullable;

/** Ties calls and their responses to an HTTP exchange. */
@ExtensionApi
public final class Exchanges {
    /** The request attribute that tells where the request comes from. Read it with {@link #origin}. */
    public static final AttributeKey<Caller.Origin> ORIGIN = AttributeKey.create("origin", Caller.Origin.class);

    /** The request attribute with the port at which the connection has arrived; 0 for a Unix socket. */
    public static final AttributeKey<Integer> LOCAL_PORT = AttributeKey.create("local-port", Integer.class);

    /**
     * The response attribute that frees its memory. The connection runs it once it has sent or dropped the bytes, or
     * accounts for them itself.
     */
    public static final AttributeKey<Runnable> RELEASE = AttributeKey.create("release", Runnable.class);

    /** The attribute of an HTTP/1.1 request that asks for a WebSocket. */
    public static final AttributeKey<Upgrade> UPGRADE = AttributeKey.create("upgrade", Upgrade.class);

    /** A request for a WebSocket, with the subprotocols that the client offers. */
    public record Upgrade(List<String> subprotocols) {}

    /** The attribute of the response that accepts an {@link #UPGRADE}. */
    public static final AttributeKey<WebSocketSession> WEB_SOCKET =
            AttributeKey.create("web-socket", WebSocketSession.class);

    /**
     * What runs on a WebSocket.
     *
     * @param serve receives the client's bytes with arbitrary boundaries, and sends lines of UTF-8, each of which
     *     becomes one frame
     * @param tooLarge what the source of the frames fails with at one of more than {@code maxFrameBytes}
     */
    public record WebSocketSession(
            Function<Source<ByteString, ?>, StreamedBody> serve,
            @Nullable String subprotocol,
            int maxFrameBytes,
            GrpcStatus tooLarge) {}

    /** Precedes the path if the client takes the server for a proxy. */
    private static final Pattern PROXIED_ORIGIN = Pattern.compile("^https?://[^/?]*");

    private Exchanges() {}

    /** Returns where a request comes from. One that the member has made itself has no address and no connection. */
    public static Caller.Origin origin(HttpRequest request) {
        return request.getAttribute(ORIGIN).orElse(Caller.MEMBER.origin());
    }

    /**
     * Returns the request for a call that outlasts its HTTP exchange, so that the end of the exchange does not abandon
     * the call.
     */
    public static HttpRequest withoutLifetime(HttpRequest request) {
        var origin = origin(request);
        return request.addAttribute(
                ORIGIN, new Caller.Origin(origin.address(), origin.memory(), null, origin.eventLoop()));
    }

    /** Returns the value of a header, or "" if the request does not have it. */
    public static String header(HttpRequest request, String name) {
        return request.getHeader(name).map(header -> header.value()).orElse("");
    }

    /** Returns the path and the query, neither decoded nor normalized. */
    public static String rawTarget(HttpRequest request) {
        var target = header(request, "raw-request-uri");
        var raw =
                target.startsWith("/") ? target : PROXIED_ORIGIN.matcher(target).replaceFirst("");
        return raw.startsWith("/") ? raw : request.getUri().getPathString() + query(request);
    }

    private static String query(HttpRequest request) {
        return request.getUri().rawQueryString().map(query -> "?" + query).orElse("");
    }

    /**
     * Returns the caller of a request, as if it had sent this metadata with a gRPC call.
     *
     * @param metadata values by their names in lower case, such as {@code token}; unknown names are ignored
     */
    public static Caller caller(HttpRequest request, Map<String, String> metadata) {
        var collected = new Metadata();
        metadata.forEach(collected::add);
        return collected.caller(request);
    }

    /** Runs an action when the response has been sent or the client has gone. Only actd's server does that. */
    public static void onClose(HttpRequest request, Runnable action) {
        var lifetime = origin(request).lifetime();
        if (lifetime != null) lifetime.closed().thenRun(action);
    }

    /** Hands the memory of a body over to the response that carries it. */
    public static HttpResponse owning(ResponseBody body, HttpResponse response) {
        if (response.entity() instanceof HttpEntity.Strict strict) {
            body.resize(strict.getData().length());
        }
        var release = body.release();
        return release == null ? response : response.addAttribute(RELEASE, release);
    }

    /** Adds {@code Retry-After} to an HTTP error if its status has a retry hint. */
    public static HttpResponse withRetryHint(HttpResponse response, GrpcStatus status) {
        long seconds = Math.ceilDiv(status.retryAfterMillis(), 1000);
        return seconds == 0 ? response : response.addHeader(RawHeader.create("Retry-After", Long.toString(seconds)));
    }
}

package io.actd.grpc.call;

import io.actd.requests.Caller;
import io.actd.requests.GrpcStatus;
import io.actd.requests.ResponseBody;
import io.actd.requests.memory.ClientMemory;
import java.util.List;
import java.util.function.Function;
import org.apache.pekko.http.javadsl.model.AttributeKey;
import org.apache.pekko.http.javadsl.model.HttpEntity;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.headers.RawHeader;
import org.apache.pekko.stream.javadsl.Source;
import org.apache.pekko.util.ByteString;
import org.jspecify.annotations.Nullable;

/** Ties calls and their responses to an HTTP exchange. A server other than actd's does not know these attributes. */
public final class Exchanges {
    /** The request attribute with the connection's share of the member's memory. */
    public static final AttributeKey<ClientMemory> MEMORY = AttributeKey.create("memory", ClientMemory.class);

    /** The request attribute that tells when the exchange ends. */
    public static final AttributeKey<Caller.Lifetime> LIFETIME = AttributeKey.create("lifetime", Caller.Lifetime.class);

    /**
     * The response attribute that frees its memory. The connection runs it once it has sent or dropped the bytes, or accounts for
     * them itself.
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
     * @param serve receives the client's bytes with arbitrary boundaries, and sends lines of UTF-8, each of which becomes one frame
     */
    public record WebSocketSession(
            Function<Source<ByteString, ?>, StreamedBody> serve,
            @Nullable String subprotocol) {}

    private Exchanges() {}

    /** Hands the memory of a body over to the response that carries it. */
    public static HttpResponse owning(ResponseBody body, HttpResponse response) {
        if (response.entity() instanceof HttpEntity.Strict strict)
            body.resize(strict.getData().length());
        var release = body.release();
        return release == null ? response : response.addAttribute(RELEASE, release);
    }

    /** Adds {@code Retry-After} to an HTTP error if its status has a retry hint. */
    public static HttpResponse withRetryHint(HttpResponse response, GrpcStatus status) {
        long seconds = Math.ceilDiv(status.retryAfterMillis(), 1000);
        return seconds == 0 ? response : response.addHeader(RawHeader.create("Retry-After", Long.toString(seconds)));
    }
}

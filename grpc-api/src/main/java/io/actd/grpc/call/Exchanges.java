package io.actd.grpc.call;

import io.actd.persistence.environment.MemoryBudgets;
import io.actd.requests.Caller;
import io.actd.requests.GrpcStatus;
import io.actd.requests.MessagePart;
import io.actd.requests.ResponseBody;
import io.actd.requests.ResponseSink;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.NotUsed;
import org.apache.pekko.http.javadsl.model.AttributeKey;
import org.apache.pekko.http.javadsl.model.HttpEntity;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.headers.RawHeader;
import org.apache.pekko.japi.Pair;
import org.apache.pekko.stream.KillSwitches;
import org.apache.pekko.stream.Materializer;
import org.apache.pekko.stream.javadsl.Flow;
import org.apache.pekko.stream.javadsl.Keep;
import org.apache.pekko.stream.javadsl.Sink;
import org.apache.pekko.stream.javadsl.Source;
import org.apache.pekko.util.ByteString;
import org.jspecify.annotations.Nullable;

/** Ties calls and their responses to an HTTP exchange. A server other than actd's does not know these attributes. */
public final class Exchanges {
    /** The request attribute with the connection's share of the member's memory. */
    public static final AttributeKey<MemoryBudgets> MEMORY = AttributeKey.create("memory", MemoryBudgets.class);

    /** The request attribute that tells when the exchange ends. */
    public static final AttributeKey<Caller.Lifetime> LIFETIME = AttributeKey.create("lifetime", Caller.Lifetime.class);

    /**
     * The response attribute that frees its memory. The connection runs it once it has sent or dropped the bytes, or accounts for
     * them itself.
     */
    public static final AttributeKey<Runnable> RELEASE = AttributeKey.create("release", Runnable.class);

    /** The response attribute that a connection uses in place of a chunked entity, to save copies. */
    public static final AttributeKey<DirectBody> DIRECT = AttributeKey.create("direct", DirectBody.class);

    /** A body that is encoded in the buffers of its connection. */
    public interface DirectBody {
        /** Returns a source that writes the body to the sink, and emits only the last chunk with the trailers. */
        Source<HttpEntity.ChunkStreamPart, ?> writeTo(ResponseSink sink);
    }

    /** The response attribute that an HTTP/1.1 connection uses in place of a chunked entity, to send one chunk for each message. */
    public static final AttributeKey<Messages> MESSAGES = AttributeKey.create("messages", Messages.class);

    /** The bytes of an entity, with the boundaries of its messages. */
    public record Messages(Source<MessagePart, NotUsed> parts) {}

    /** The attribute of an HTTP/1.1 request that asks for a WebSocket. */
    public static final AttributeKey<Upgrade> UPGRADE = AttributeKey.create("upgrade", Upgrade.class);

    /** A request for a WebSocket, with the subprotocols that the client offers. */
    public record Upgrade(List<String> subprotocols) {}

    /** The attribute of the response that accepts an {@link #UPGRADE}. */
    public static final AttributeKey<WebSocketFlow> WEB_SOCKET = AttributeKey.create("web-socket", WebSocketFlow.class);

    /**
     * What runs on a WebSocket.
     *
     * @param flow receives the client's bytes with arbitrary boundaries, and emits lines of UTF-8, each of which becomes one frame
     */
    public record WebSocketFlow(
            Flow<ByteString, MessagePart, ?> flow, @Nullable String subprotocol) {}

    private Exchanges() {}

    /** Hands the memory of a body over to the response that carries it. */
    public static HttpResponse owning(ResponseBody body, HttpResponse response) {
        if (response.entity() instanceof HttpEntity.Strict strict)
            body.resize(strict.getData().length());
        var release = body.release();
        return release == null ? response : response.addAttribute(RELEASE, release);
    }

    /**
     * Starts a stream, and returns its first element, if there is one, and the rest. The HTTP status is known only then. If the
     * client disconnects before, the stream is cancelled here; afterwards the connection cancels it.
     */
    public static <T> CompletionStage<Pair<List<T>, Source<T, NotUsed>>> begin(
            Source<T, NotUsed> elements, HttpRequest request, Materializer materializer) {
        var running = elements.viaMat(KillSwitches.single(), Keep.right())
                .prefixAndTail(1)
                .toMat(Sink.head(), Keep.both())
                .run(materializer);
        request.getAttribute(LIFETIME).ifPresent(exchange -> exchange.closed().thenRun(running.first()::shutdown));
        return running.second();
    }

    /** Adds {@code Retry-After} to an HTTP error if its status has a retry hint. */
    public static HttpResponse withRetryHint(HttpResponse response, GrpcStatus status) {
        long seconds = Math.ceilDiv(status.retryAfterMillis(), 1000);
        return seconds == 0 ? response : response.addHeader(RawHeader.create("Retry-After", Long.toString(seconds)));
    }
}

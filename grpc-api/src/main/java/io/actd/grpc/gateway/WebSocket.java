package io.actd.grpc.gateway;

import io.actd.grpc.call.Exchanges;
import io.actd.grpc.call.Metadata;
import io.actd.grpc.call.StreamedBody;
import io.actd.requests.Caller;
import java.util.function.BiFunction;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.StatusCodes;
import org.apache.pekko.stream.javadsl.Source;
import org.apache.pekko.util.ByteString;

/** A bidirectional JSON stream, with one value in each frame (spec wire.md §8.3). */
final class WebSocket {
    private static final String BEARER = "Bearer";
    private static final String COOKIE = "token=";

    private WebSocket() {}

    /**
     * @param responses maps the incoming bytes to the outgoing messages
     */
    static HttpResponse open(
            Exchanges.Upgrade upgrade,
            HttpRequest request,
            BiFunction<Source<ByteString, ?>, Caller, StreamedBody> responses) {
        var protocols = upgrade.subprotocols();
        var metadata = new Metadata();
        boolean bearer = protocols.size() == 2 && protocols.getFirst().equals(BEARER);
        if (bearer) metadata.add("token", protocols.getLast());
        request.getHeader("Cookie").ifPresent(cookies -> {
            for (var cookie : cookies.value().split("; *")) {
                if (cookie.startsWith(COOKIE)) metadata.add("token", cookie.substring(COOKIE.length()));
            }
        });
        var caller = JsonHeaders.of(request, metadata).caller();
        var session = new Exchanges.WebSocketSession(frames -> responses.apply(frames, caller), bearer ? BEARER : null);
        return HttpResponse.create()
                .withStatus(StatusCodes.SWITCHING_PROTOCOLS)
                .addAttribute(Exchanges.WEB_SOCKET, session);
    }
}

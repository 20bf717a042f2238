package io.actd.grpc.gateway;

import io.actd.actors.request.Caller;
import io.actd.grpc.call.Metadata;
import java.util.ArrayList;
import java.util.function.BiFunction;
import org.apache.pekko.NotUsed;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.ws.Message;
import org.apache.pekko.http.javadsl.model.ws.TextMessage;
import org.apache.pekko.http.javadsl.model.ws.WebSocketUpgrade;
import org.apache.pekko.stream.KillSwitches;
import org.apache.pekko.stream.javadsl.Flow;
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
            WebSocketUpgrade socket,
            HttpRequest request,
            BiFunction<Source<ByteString, ?>, Caller, Source<TextMessage, ?>> responses) {
        var protocols = new ArrayList<String>();
        socket.getRequestedProtocols().forEach(protocols::add);
        var metadata = new Metadata();
        boolean bearer = protocols.size() == 2 && protocols.getFirst().equals(BEARER);
        if (bearer) metadata.add("token", protocols.getLast());
        request.getHeader("Cookie").ifPresent(cookies -> {
            for (var cookie : cookies.value().split("; *")) {
                if (cookie.startsWith(COOKIE)) metadata.add("token", cookie.substring(COOKIE.length()));
            }
        });
        var flow = flow(JsonHeaders.of(request, metadata).caller(), responses);
        return bearer ? socket.handleMessagesWith(flow, BEARER) : socket.handleMessagesWith(flow);
    }

    /** Completes when the client closes the socket, even if responses are pending. */
    private static Flow<Message, Message, NotUsed> flow(
            Caller caller, BiFunction<Source<ByteString, ?>, Caller, Source<TextMessage, ?>> responses) {
        return Flow.lazyFlow(() -> {
                    var open = KillSwitches.shared("web-socket");
                    return Flow.of(Message.class)
                            .watchTermination((none, closed) -> {
                                closed.whenComplete((done, failure) -> open.shutdown());
                                return none;
                            })
                            .flatMapConcat(WebSocket::bytes)
                            .prefixAndTail(0)
                            .flatMapConcat(frames -> responses.apply(frames.second(), caller))
                            .<Message>map(text -> text)
                            .via(open.flow());
                })
                .mapMaterializedValue(none -> NotUsed.getInstance());
    }

    private static Source<ByteString, ?> bytes(Message frame) {
        return frame.isText()
                ? frame.asTextMessage().getStreamedText().map(ByteString::fromString)
                : frame.asBinaryMessage().getStreamedData();
    }
}

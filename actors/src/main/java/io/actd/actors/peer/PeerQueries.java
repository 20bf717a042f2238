package io.actd.actors.peer;

import io.actd.protocol.peer.PeerProto.Envelope;
import io.actd.protocol.peer.PeerProto.Envelope.BodyCase;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Sends requests to peers, and tracks each until its response arrives or its time is up. A query concerns the local
 * state of one peer, so it needs neither a leader nor a quorum. Callers bound the number of their queries. Thread-safe.
 *
 * <p>Callbacks and responders must be quick, because their thread also delivers Raft's messages.
 */
public final class PeerQueries {
    /** What a request has in common with its response, and with no other message. */
    private record Key(long peer, List<Long> id) {}

    private final long memberId;
    private final PeerTransport peers;
    private final ActorSystem<?> system;
    private final Map<Key, CompletableFuture<Optional<Envelope>>> pending = new ConcurrentHashMap<>();
    private final Map<BodyCase, Function<Envelope, CompletionStage<Envelope.Builder>>> responders =
            new ConcurrentHashMap<>();

    /** Creates an instance whose timers run in {@code system}. */
    public PeerQueries(long memberId, PeerTransport peers, ActorSystem<?> system) {
        this.memberId = memberId;
        this.peers = peers;
        this.system = system;
    }

    /**
     * Sends a request once, and returns its response. The result is empty after the timeout. A caller that completes or
     * cancels it ends the query.
     *
     * @param request has an ID that this member has not sent to the peer before, not even from an earlier process
     * @throws IllegalArgumentException if the request belongs to no type of query
     */
    public CompletableFuture<Optional<Envelope>> ask(long peer, Envelope request, Duration timeout) {
        var key = new Key(peer, idOf(request));
        var response = new CompletableFuture<Optional<Envelope>>();
        Runnable giveUp = () -> response.complete(Optional.empty());
        var timer = system.scheduler().scheduleOnce(timeout, giveUp, system.executionContext());
        pending.put(key, response);
        response.whenComplete((result, failure) -> {
            timer.cancel();
            pending.remove(key, response);
        });
        peers.send(new PeerMessage.Protobuf(memberId, peer, request));
        return response;
    }

    /** Does the same as {@link #ask}, and sends the request again after each interval until the query ends. */
    public CompletableFuture<Optional<Envelope>> askRepeatedly(
            long peer, Envelope request, Duration timeout, Duration interval) {
        var response = ask(peer, request, timeout);
        Runnable resend = () -> peers.send(new PeerMessage.Protobuf(memberId, peer, request));
        var timer = system.scheduler().scheduleWithFixedDelay(interval, interval, resend, system.executionContext());
        response.whenComplete((result, failure) -> timer.cancel());
        return response;
    }

    /** Answers the requests of this type from now on. Each response must repeat the ID of its request. */
    public void serve(BodyCase type, Function<Envelope, CompletionStage<Envelope.Builder>> responder) {
        responders.put(type, responder);
    }

    /** Answers a peer's request. One that nobody serves times out at its sender. */
    public void onRequest(PeerMessage.Protobuf request) {
        var responder = responders.get(request.envelope().getBodyCase());
        if (responder != null) {
            responder.apply(request.envelope()).thenApply(request::reply).thenAccept(peers::send);
        }
    }

    /**
     * Completes the query that the response belongs to, unless that has ended.
     *
     * @throws IllegalArgumentException if the message belongs to no type of query
     */
    public void onResponse(PeerMessage.Protobuf response) {
        var query = pending.get(new Key(response.from(), idOf(response.envelope())));
        if (query != null) query.complete(Optional.of(response.envelope()));
    }

    /** Returns the ID of a query. That of a hash is the pair of revisions at which it is computed. */
    private static List<Long> idOf(Envelope in) {
        return switch (in.getBodyCase()) {
            case STATUS_REQUEST -> List.of(in.getStatusRequest().getId());
            case STATUS_RESPONSE -> List.of(in.getStatusResponse().getId());
            case REPORT_REQUEST -> List.of(in.getReportRequest().getId());
            case REPORT_RESPONSE -> List.of(in.getReportResponse().getId());
            case RECORD_REQUEST -> List.of(in.getRecordRequest().getId());
            case RECORD_RESPONSE -> List.of(in.getRecordResponse().getId());
            case HASH_REQUEST ->
                List.of(in.getHashRequest().getRevision(), in.getHashRequest().getCompactedRevision());
            case HASH_RESPONSE ->
                List.of(in.getHashResponse().getRevision(), in.getHashResponse().getCompactedRevision());
            default -> throw new IllegalArgumentException("not a query: " + in.getBodyCase());
        };
    }
}

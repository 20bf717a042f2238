package io.actd.actors.peer;

import com.google.protobuf.Message;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Asks peers about their local state, and answers their queries. A query needs neither a leader nor a quorum. The types of queries and
 * responses are those that {@link MessageCodec} can encode. Thread-safe.
 */
public final class PeerQueries {
    private record Key(long peer, Class<?> responseType) {}

    private record Pending(long id, CompletableFuture<Optional<Message>> response) {}

    private final long memberId;
    private final PeerTransport peers;
    private final ActorSystem<?> system;
    private final AtomicLong ids;
    private final Map<Key, Pending> pending = new ConcurrentHashMap<>();
    private final Map<Class<?>, Function<Message, CompletionStage<? extends Message>>> responders =
            new ConcurrentHashMap<>();

    /**
     * Creates an instance whose timeouts and callbacks run in {@code system}.
     *
     * @param firstId must differ in each process, so that a response to an earlier process does not match a query
     */
    public PeerQueries(long memberId, PeerTransport peers, ActorSystem<?> system, long firstId) {
        this.memberId = memberId;
        this.peers = peers;
        this.system = system;
        this.ids = new AtomicLong(firstId);
    }

    /**
     * Sends a query to a peer. The result is empty if the peer does not respond in time. If a response of this type is already awaited
     * from the peer, the caller shares that response, and nothing is sent.
     */
    public <R extends Message> CompletionStage<Optional<R>> ask(
            long peer, Message query, Class<R> responseType, Duration timeout) {
        var key = new Key(peer, responseType);
        var created = new Pending(ids.incrementAndGet(), new CompletableFuture<>());
        var shared = pending.computeIfAbsent(key, absent -> created);
        if (shared.id() == created.id()) {
            Runnable giveUp = () -> {
                if (pending.remove(key, created)) created.response().complete(Optional.empty());
            };
            system.scheduler().scheduleOnce(timeout, giveUp, system.executionContext());
            peers.send(new PeerMessage.Query(memberId, peer, created.id(), query));
        }
        return shared.response().thenApply(response -> response.map(responseType::cast));
    }

    /** Answers the queries of this type from now on. The responder must be quick, because its thread also delivers Raft's messages. */
    public <Q extends Message> void serve(Class<Q> type, Function<Q, CompletionStage<? extends Message>> responder) {
        responders.put(type, query -> responder.apply(type.cast(query)));
    }

    /** Answers a peer's query. A query that nobody serves times out at its sender. */
    public void onQuery(PeerMessage.Query query) {
        var responder = responders.get(query.body().getClass());
        if (responder == null) return;
        responder
                .apply(query.body())
                .thenAccept(
                        body -> peers.send(new PeerMessage.QueryResponse(memberId, query.from(), query.id(), body)));
    }

    /** Completes the query that the response belongs to, unless that has timed out. */
    public void onResponse(PeerMessage.QueryResponse response) {
        var key = new Key(response.from(), response.body().getClass());
        var query = pending.get(key);
        if (query == null || response.id() != query.id()) return;
        if (pending.remove(key, query))
            system.executionContext().execute(() -> query.response().complete(Optional.of(response.body())));
    }
}

package io.actd.actors.membership;

import io.actd.actors.member.MemberApi;
import io.actd.actors.peer.PeerMessage;
import io.actd.actors.peer.PeerTransport;
import io.actd.protocol.Feature;
import io.actd.protocol.ServerVersion;
import io.actd.protocol.extension.MemberStatus;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Asks peers for their version and applied index, and answers their requests. A periodic announcement would not do: on a busy
 * cluster, its age would look like lag. Concurrent callers share one request to each peer. Thread-safe.
 */
public final class StatusExchange {
    private static final Duration TIMEOUT = Duration.ofMillis(500);

    private final MemberApi member;
    private final PeerTransport peers;
    private final ActorSystem<?> system;
    private final ConcurrentHashMap<Long, CompletableFuture<MemberStatus>> pending = new ConcurrentHashMap<>();

    /** Creates an exchange whose timeouts and callbacks run in {@code system}. */
    public StatusExchange(MemberApi member, PeerTransport peers, ActorSystem<?> system) {
        this.member = member;
        this.peers = peers;
        this.system = system;
    }

    /** See {@link MemberApi#statusOf}. */
    public CompletionStage<MemberStatus> statusOf(long id) {
        if (id == member.memberId())
            return CompletableFuture.completedStage(
                    reported(ServerVersion.ACTD, member.state().appliedIndex()));
        if (!member.connections().isConnected(id) || !member.state().members().allows(Feature.EXTENSIONS))
            return CompletableFuture.completedStage(unknown(id));
        var response = new CompletableFuture<MemberStatus>();
        var earlier = pending.putIfAbsent(id, response);
        if (earlier != null) return earlier;
        Runnable giveUp = () -> {
            if (pending.remove(id, response)) response.complete(unknown(id));
        };
        system.scheduler().scheduleOnce(TIMEOUT, giveUp, system.executionContext());
        peers.send(new PeerMessage.StatusRequest(member.memberId(), id));
        return response;
    }

    /** Sends this member's status to the requesting peer. */
    public void onRequest(PeerMessage.StatusRequest request) {
        peers.send(new PeerMessage.StatusResponse(
                member.memberId(),
                request.from(),
                ServerVersion.ACTD,
                member.state().appliedIndex()));
    }

    /** Completes the pending request to that peer, if there is one. */
    public void onResponse(PeerMessage.StatusResponse response) {
        var waiting = pending.remove(response.from());
        // Not on this thread, which delivers the messages of Raft too.
        if (waiting != null)
            system.executionContext()
                    .execute(() -> waiting.complete(reported(response.version(), response.appliedIndex())));
    }

    private static MemberStatus reported(String version, long appliedIndex) {
        return MemberStatus.newBuilder()
                .setReachable(true)
                .setVersion(version)
                .setAppliedIndex(appliedIndex)
                .build();
    }

    private MemberStatus unknown(long id) {
        return MemberStatus.newBuilder()
                .setReachable(member.connections().isConnected(id))
                .build();
    }
}

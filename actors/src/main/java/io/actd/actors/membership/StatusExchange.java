package io.actd.actors.membership;

import io.actd.actors.member.MemberApi;
import io.actd.actors.member.MemberConfig;
import io.actd.actors.peer.PeerMessage;
import io.actd.actors.peer.PeerTransport;
import io.actd.protocol.Feature;
import io.actd.protocol.ServerVersion;
import io.actd.protocol.api.AlarmType;
import io.actd.protocol.extension.MemberStatus;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Asks peers for their status, and answers their requests. A periodic announcement would not do: on a busy
 * cluster, its age would look like lag. Concurrent callers share one request to each peer. Thread-safe.
 */
public final class StatusExchange {
    private record Request(long id, CompletableFuture<MemberStatus> response) {}

    private final MemberApi member;
    private final MemberConfig.Reconfiguration config;
    private final PeerTransport peers;
    private final ActorSystem<?> system;
    private final Duration timeout;
    private final AtomicLong requestIds;
    private final ConcurrentHashMap<Long, Request> pending = new ConcurrentHashMap<>();
    private volatile boolean stopping;
    private volatile boolean awaitsHandover;

    /** Creates an exchange whose timeouts and callbacks run in {@code system}. */
    public StatusExchange(MemberApi member, MemberConfig config, PeerTransport peers, ActorSystem<?> system) {
        this.member = member;
        this.config = config.reconfiguration();
        this.timeout = config.electionTimeout(); // operators set it well above the round-trip time
        // A response to an earlier process must not match.
        this.requestIds = new AtomicLong(member.state().current().clock().nanoTime());
        this.peers = peers;
        this.system = system;
    }

    /** See {@link MemberApi#statusOf}. */
    public CompletionStage<MemberStatus> statusOf(long id) {
        if (id == member.memberId()) return CompletableFuture.completedStage(reported(ownStatus()));
        if (!member.connections().isConnected(id) || !member.state().members().allows(Feature.EXTENSIONS))
            return CompletableFuture.completedStage(unknown(id));
        var request = new Request(requestIds.incrementAndGet(), new CompletableFuture<>());
        var earlier = pending.putIfAbsent(id, request);
        if (earlier != null) return earlier.response();
        Runnable giveUp = () -> {
            if (pending.remove(id, request)) request.response().complete(unknown(id));
        };
        system.scheduler().scheduleOnce(timeout, giveUp, system.executionContext());
        peers.send(new PeerMessage.StatusRequest(member.memberId(), id, request.id()));
        return request.response();
    }

    /** Sends this member's status to the requesting peer. */
    public void onRequest(PeerMessage.StatusRequest request) {
        peers.send(new PeerMessage.StatusResponse(member.memberId(), request.from(), request.id(), ownStatus()));
    }

    /** Completes the request that the response belongs to, unless that has timed out. */
    public void onResponse(PeerMessage.StatusResponse response) {
        var request = pending.get(response.from());
        if (request == null || (response.id() != request.id() && response.id() != 0)) return;
        if (!pending.remove(response.from(), request)) return;
        // Not on this thread, which delivers the messages of Raft too.
        system.executionContext().execute(() -> request.response().complete(reported(response.status())));
    }

    /** Returns whether the member has supplied this status itself. */
    public static boolean hasResponded(MemberStatus status) {
        return !status.getVersion().isEmpty();
    }

    /** Reports from now on that this member is shutting down, and whether it waits for votes to move first. */
    public void reportStopping(boolean waits) {
        awaitsHandover = waits;
        stopping = true;
    }

    private MemberStatus ownStatus() {
        return MemberStatus.newBuilder()
                .setVersion(ServerVersion.ACTD)
                .setAppliedIndex(member.state().appliedIndex())
                .setZone(config.zone())
                .setStopping(stopping)
                .setAwaitsHandover(awaitsHandover)
                .setProblem(problem())
                .setManaged(config.autoJoin())
                .build();
    }

    private String problem() {
        if (member.state().isCorrupt()) return "its store is corrupt";
        var shortage = member.shortage();
        if (shortage != null) return shortage.reason();
        return member.state().alarms().active(AlarmType.NONE).stream()
                .filter(alarm -> alarm.getMemberID() == member.memberId())
                .map(alarm -> "alarm " + alarm.getAlarm())
                .findFirst()
                .orElse("");
    }

    private static MemberStatus reported(MemberStatus status) {
        return status.toBuilder().setReachable(true).build();
    }

    private MemberStatus unknown(long id) {
        return MemberStatus.newBuilder()
                .setReachable(member.connections().isConnected(id))
                .build();
    }
}

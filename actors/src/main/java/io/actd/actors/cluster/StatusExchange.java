package io.actd.actors.cluster;

import io.actd.actors.api.Fitness;
import io.actd.actors.api.Problem;
import io.actd.actors.api.ServiceStatus.Phase;
import io.actd.actors.member.MemberApi;
import io.actd.actors.member.MemberConfig;
import io.actd.actors.peer.PeerQueries;
import io.actd.protocol.ServerVersion;
import io.actd.protocol.api.AlarmMember;
import io.actd.protocol.api.AlarmType;
import io.actd.protocol.extension.MemberStatus;
import io.actd.protocol.peer.PeerProto.Envelope;
import io.actd.protocol.peer.PeerProto.StatusResponse;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Asks peers for the status that operators see, and answers their queries. The announced reports would not do, because
 * on a busy cluster their age would look like lag. Thread-safe.
 */
public final class StatusExchange {
    private static final Set<Problem> CORRUPTION =
            Set.of(Problem.CORRUPT, Problem.AWAITS_REPAIR, Problem.DAMAGED_TABLE);

    private final MemberApi member;
    private final MemberConfig.Reconfiguration config;
    private final PeerQueries queries;
    private final Duration timeout;
    private final Executor executor;

    /** Callers share one query to each peer. */
    private final Map<Long, CompletionStage<MemberStatus>> shared = new ConcurrentHashMap<>();

    /** Creates an exchange that answers queries from now on, and runs its callers' callbacks on the executor. */
    public StatusExchange(MemberApi member, MemberConfig config, PeerQueries queries, Executor executor) {
        this.member = member;
        this.config = config.reconfiguration();
        this.queries = queries;
        this.timeout = config.electionTimeout(); // operators set it well above the round-trip time
        this.executor = executor;
        queries.serve(Envelope.BodyCase.STATUS_REQUEST, request -> {
            var status = ownStatus().setId(request.getStatusRequest().getId());
            return CompletableFuture.completedStage(Envelope.newBuilder().setStatusResponse(status));
        });
    }

    /** See {@link MemberApi#statusOf}. */
    public CompletionStage<MemberStatus> statusOf(long id) {
        if (id == member.memberId()) {
            return CompletableFuture.completedStage(reported(ownStatus().build()));
        }
        if (!member.connections().isConnected(id)) return CompletableFuture.completedStage(unknown(id));
        var query = shared.computeIfAbsent(id, this::ask);
        return query.whenCompleteAsync((status, failure) -> shared.remove(id, query), executor);
    }

    private CompletionStage<MemberStatus> ask(long peer) {
        var request = Envelope.newBuilder();
        request.getStatusRequestBuilder().setId(member.nextRequestId());
        return queries.ask(peer, request.build(), timeout)
                .thenApply(response -> response.isEmpty()
                        ? unknown(peer)
                        : reported(response.get().getStatusResponse()));
    }

    private StatusResponse.Builder ownStatus() {
        var status = member.serviceStatus();
        var fault = status.fitness().find(Problem::isFault);
        return StatusResponse.newBuilder()
                .setVersion(ServerVersion.ACTD)
                .setAppliedIndex(member.state().appliedIndex())
                .setZone(config.zone())
                .setStarting(status.phase().compareTo(Phase.SERVING) < 0)
                .setStopping(status.phase() == Phase.STOPPING)
                .setAwaitsHandover(status.awaitsHandover())
                .setProblem(describe(status.fitness(), fault))
                .setDegraded(fault != null && fault.isSlowness())
                .setCorrupt(status.fitness().find(CORRUPTION::contains) != null
                        || ownAlarms().contains(AlarmType.CORRUPT))
                .setManaged(config.autoJoin());
    }

    private List<AlarmType> ownAlarms() {
        return member.state().alarms().active(AlarmType.NONE).stream()
                .filter(alarm -> alarm.getMemberID() == member.memberId())
                .map(AlarmMember::getAlarm)
                .toList();
    }

    /**
     * Returns the problem that operators see for this member; empty if it has none. The member's alarm says more than a
     * problem with which it still serves.
     */
    private String describe(Fitness fitness, @Nullable Problem fault) {
        if (fitness.has(Problem.DAMAGED_TABLE)) return Problem.DAMAGED_TABLE.text();
        var text = fault == null ? "" : (fault.isSlowness() ? "degraded, because " : "") + fitness.describe(fault);
        if (fault != null && fault.error() != null) return text;
        var alarms = ownAlarms();
        return alarms.isEmpty() ? text : "alarm " + alarms.getFirst();
    }

    private static MemberStatus reported(StatusResponse status) {
        return MemberStatus.newBuilder()
                .setReachable(true)
                .setVersion(status.getVersion())
                .setAppliedIndex(status.getAppliedIndex())
                .setZone(status.getZone())
                .setStarting(status.getStarting())
                .setStopping(status.getStopping())
                .setAwaitsHandover(status.getAwaitsHandover())
                .setProblem(status.getProblem())
                .setDegraded(status.getDegraded())
                .setCorrupt(status.getCorrupt())
                .setManaged(status.getManaged())
                .build();
    }

    private MemberStatus unknown(long id) {
        return MemberStatus.newBuilder()
                .setReachable(member.connections().isConnected(id))
                .build();
    }
}

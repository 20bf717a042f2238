package io.actd.actors.cluster;

import io.actd.actors.api.ServiceStatus;
import io.actd.actors.api.ServiceStatus.Phase;
import io.actd.actors.api.ServiceStatus.StoreFault;
import io.actd.actors.member.MemberApi;
import io.actd.actors.member.MemberConfig;
import io.actd.actors.peer.PeerQueries;
import io.actd.protocol.ServerVersion;
import io.actd.protocol.api.AlarmType;
import io.actd.protocol.extension.MemberStatus;
import io.actd.protocol.peer.PeerProto;
import io.actd.protocol.peer.PeerProto.StatusResponse;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Asks peers for their status, and answers their queries. Members do not announce their status periodically, because on a busy cluster
 * the age of an announcement would look like lag. Thread-safe.
 */
public final class StatusExchange {
    private static final String CORRUPT = "its store is corrupt";
    private static final String DEGRADED = "degraded, because ";

    private final MemberApi member;
    private final MemberConfig.Reconfiguration config;
    private final PeerQueries queries;
    private final Duration timeout;

    /** Creates an exchange that answers queries from now on. */
    public StatusExchange(MemberApi member, MemberConfig config, PeerQueries queries) {
        this.member = member;
        this.config = config.reconfiguration();
        this.queries = queries;
        this.timeout = config.electionTimeout(); // operators set it well above the round-trip time
        queries.serve(PeerProto.StatusRequest.class, query -> CompletableFuture.completedStage(ownStatus()));
    }

    /** See {@link MemberApi#statusOf}. */
    public CompletionStage<MemberStatus> statusOf(long id) {
        if (id == member.memberId()) return CompletableFuture.completedStage(reported(ownStatus()));
        if (!member.connections().isConnected(id)) return CompletableFuture.completedStage(unknown(id));
        return queries.ask(id, PeerProto.StatusRequest.getDefaultInstance(), StatusResponse.class, timeout)
                .thenApply(status -> status.map(StatusExchange::reported).orElseGet(() -> unknown(id)));
    }

    /** Returns whether the member has supplied this status itself. */
    public static boolean hasResponded(MemberStatus status) {
        return !status.getVersion().isEmpty();
    }

    /** Returns whether the member has responded, and knows of no damage that would keep it from sending a snapshot. */
    public static boolean hasIntactStore(MemberStatus status) {
        return hasResponded(status) && !status.getProblem().equals(CORRUPT);
    }

    /** Returns whether the member's only problem is that it is much slower than the others. */
    public static boolean isDegraded(MemberStatus status) {
        return status.getProblem().startsWith(DEGRADED);
    }

    /** Returns whether the member could serve if another one left. A degraded member still votes, and then takes its clients back. */
    public static boolean canServe(MemberStatus status) {
        return status.getProblem().isEmpty() || isDegraded(status);
    }

    private StatusResponse ownStatus() {
        var status = member.serviceStatus();
        return StatusResponse.newBuilder()
                .setVersion(ServerVersion.ACTD)
                .setAppliedIndex(member.state().appliedIndex())
                .setZone(config.zone())
                .setStarting(status.phase().compareTo(Phase.SERVING) < 0)
                .setStopping(status.phase() == Phase.STOPPING)
                .setAwaitsHandover(status.awaitsHandover())
                .setProblem(problem(status))
                .setManaged(config.autoJoin())
                .build();
    }

    private String problem(ServiceStatus status) {
        var state = member.state();
        if (status.storeFault() == StoreFault.CORRUPT || state.store().damage().tableDamage() != null) return CORRUPT;
        if (status.storeFault() == StoreFault.AWAITS_REPAIR) return "its next entry needs a corrupt record";
        var shortage = status.shortage();
        if (shortage != null) return shortage.reason();
        var degradation = status.degradation();
        return member.state().alarms().active(AlarmType.NONE).stream()
                .filter(alarm -> alarm.getMemberID() == member.memberId())
                .map(alarm -> "alarm " + alarm.getAlarm())
                .findFirst()
                .orElse(degradation == null ? "" : DEGRADED + degradation.reason());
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
                .setManaged(status.getManaged())
                .build();
    }

    private MemberStatus unknown(long id) {
        return MemberStatus.newBuilder()
                .setReachable(member.connections().isConnected(id))
                .build();
    }
}

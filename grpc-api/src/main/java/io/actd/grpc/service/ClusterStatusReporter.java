package io.actd.grpc.service;

import io.actd.actors.api.MembershipApi;
import io.actd.actors.api.ReadApi;
import io.actd.grpc.config.ApiConfig;
import io.actd.grpc.metrics.ApiMetrics;
import io.actd.protocol.api.AlarmType;
import io.actd.protocol.extension.ClusterStatusResponse;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Serves ClusterStatus of {@code actdpb.Extension}. It needs neither a leader nor a quorum. */
public final class ClusterStatusReporter {
    private final ReadApi member;
    private final MembershipApi membership;
    private final ApiConfig config;
    private final ApiMetrics metrics;

    /** Creates the handler for one member. */
    public ClusterStatusReporter(ReadApi member, MembershipApi membership, ApiConfig config, ApiMetrics metrics) {
        this.member = member;
        this.membership = membership;
        this.config = config;
        this.metrics = metrics;
    }

    CompletionStage<ClusterStatusResponse> report() {
        CompletionStage<ClusterStatusResponse.Builder> response =
                CompletableFuture.completedFuture(ClusterStatusResponse.newBuilder());
        // All members are asked now, so that their applied indexes can be compared.
        for (var each : member.state().members().all()) {
            response = response.thenCombine(
                    membership.statusOf(each.getID()),
                    (report, status) -> report.addMembers(status.toBuilder().setMember(each)));
        }
        return response.thenApply(this::withLocalState);
    }

    private ClusterStatusResponse withLocalState(ClusterStatusResponse.Builder response) {
        var state = member.state();
        var totals = metrics.totals();
        return response.setHeader(member.header(state.store().revision()))
                .setLeader(member.status().leader())
                .addAllAlarms(state.alarms().active(AlarmType.NONE))
                .setKeys(state.store().keyCount())
                .setDbSize(state.maintenance().dbSizeBytes())
                .setDbSizeQuota(Math.max(0, config.requests().quotaBytes()))
                .setLeaderChanges(totals.leaderChanges())
                .setRequests(totals.requests())
                .setRequestSeconds(totals.requestSeconds())
                .setFsyncs(totals.fsyncs())
                .setFsyncSeconds(totals.fsyncSeconds())
                .setServicePrefix(config.servicePrefix().toStringUtf8())
                .build();
    }
}

package io.actd.requests.cluster;

import io.actd.actors.api.Problem;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Feature;
import io.actd.protocol.RequestId;
import io.actd.protocol.api.AlarmType;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.StatusRequest;
import io.actd.protocol.api.StatusResponse;
import io.actd.requests.Call;
import io.actd.requests.Procedure;
import io.actd.statemachine.operation.Operation;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * The status of this member, which needs neither a leader nor a quorum (spec MT-9, MT-10).
 *
 * @param asksForRequestIds see {@link RequestId#SUPPORTED_SUFFIX}
 */
public record StatusReport(StatusRequest request, boolean asksForRequestIds) implements Procedure, Operation.ForUser {
    @Override
    public Policy policy() {
        var feature = asksForRequestIds ? Feature.EXTENSIONS : Feature.ETCD;
        return Policy.read(Priority.STATUS, Kind.DISCOVERY, feature, Consistency.SERIALIZABLE, ServedBy.ALL);
    }

    @Override
    public CompletionStage<StatusResponse> execute(Call call) {
        var settings = call.processor().settings();
        var state = call.member().state();
        var raft = call.member().status();
        var response = StatusResponse.newBuilder()
                .setHeader(call.state().header())
                .setVersion(settings.serverVersion())
                .setDbSize(state.maintenance().dbSizeBytes())
                .setDbSizeInUse(state.maintenance().dbSizeInUseBytes())
                .setDbSizeQuota(Math.max(0, settings.limits().quotaBytes()))
                .setLeader(raft.leader())
                .setRaftIndex(raft.commitIndex())
                .setRaftTerm(raft.term())
                .setRaftAppliedIndex(state.appliedIndex())
                .setIsLearner(call.member().isLearner())
                .setDowngradeInfo(state.members().downgradeInfo());
        var storage = state.members().storageVersion();
        boolean confirms =
                asksForRequestIds && state.proposals().knowsField(InternalRaftRequest.CLIENT_REQUEST_ID_FIELD_NUMBER);
        if (storage != null) response.setStorageVersion(storage + (confirms ? RequestId.SUPPORTED_SUFFIX : ""));
        if (!raft.hasLeader()) response.addErrors(EtcdError.NO_LEADER.text());
        var error = call.member().serviceError();
        if (error != null) response.addErrors(error.text());
        var slowness = call.member().serviceStatus().fitness().find(Problem::isSlowness);
        if (slowness != null) response.addErrors("actd: this member is degraded, because " + slowness.text());
        for (var alarm : state.alarms().active(AlarmType.NONE)) {
            long id = alarm.getMemberID();
            response.addErrors(
                    (id == 0 ? "" : "memberID:" + Long.toUnsignedString(id) + " ") + "alarm:" + alarm.getAlarm());
        }
        return CompletableFuture.completedFuture(response.build());
    }
}

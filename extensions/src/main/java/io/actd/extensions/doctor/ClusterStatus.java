package io.actd.extensions.doctor;

import com.google.common.collect.Lists;
import io.actd.actors.member.MemberApi;
import io.actd.extensions.standby.StandbyExtension;
import io.actd.protocol.Feature;
import io.actd.protocol.api.AlarmType;
import io.actd.protocol.extension.ClusterStatusRequest;
import io.actd.protocol.extension.ClusterStatusResponse;
import io.actd.protocol.extension.MemberStatus;
import io.actd.requests.Call;
import io.actd.requests.Procedure;
import io.actd.statemachine.operation.Operation;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;

/**
 * Lists all members, as this one sees them.
 *
 * @param servicePrefix the key prefix of service instances, which the console needs
 * @param caughtUp tells whether this member has applied what was committed before its start
 */
public record ClusterStatus(
        ClusterStatusRequest request,
        String servicePrefix,
        BooleanSupplier caughtUp,
        StandbyExtension.StatusSource standby)
        implements Procedure, Operation.ForUser {
    @Override
    public Policy policy() {
        return Policy.read(
                Priority.STATUS, Kind.READ, Feature.ETCD, Consistency.SERIALIZABLE, ServedBy.ALL_WITHOUT_QUORUM);
    }

    @Override
    public CompletionStage<ClusterStatusResponse> execute(Call call) {
        return call.member()
                .statuses()
                .thenApply(all -> withLocalState(
                        ClusterStatusResponse.newBuilder()
                                .addAllMembers(Lists.transform(all, status -> withLocalView(status, call.member()))),
                        call));
    }

    private static MemberStatus withLocalView(MemberStatus status, MemberApi self) {
        long id = status.getMember().getID();
        var result = status.toBuilder();

        var pekko = self.reachability();
        if (pekko.joined()) result.setPekkoState(id == self.memberId() ? "Up" : pekko.stateOf(id));
        return result.build();
    }

    private ClusterStatusResponse withLocalState(ClusterStatusResponse.Builder response, Call call) {
        var settings = call.processor().settings();
        var state = call.member().state();
        state.members().rules().describe(response);
        standby.status().ifPresent(response::setStandby);

        return response.setHeader(call.state().header())
                .setLeader(call.member().status().leader())
                .addAllAlarms(state.alarms().active(AlarmType.NONE))
                .setKeys(state.store().keyCount())
                .setDbSize(state.maintenance().dbSizeBytes())
                .setDbSizeQuota(Math.max(0, settings.limits().quotaBytes()))
                .setStarting(!caughtUp.getAsBoolean())
                .setServicePrefix(servicePrefix)
                .build();
    }
}

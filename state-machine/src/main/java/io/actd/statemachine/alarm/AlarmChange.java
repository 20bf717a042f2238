package io.actd.statemachine.alarm;

import io.actd.protocol.EtcdError;
import io.actd.protocol.Feature;
import io.actd.protocol.FenceIds;
import io.actd.protocol.RequestException;
import io.actd.protocol.api.AlarmMember;
import io.actd.protocol.api.AlarmRequest;
import io.actd.protocol.api.AlarmResponse;
import io.actd.protocol.api.AlarmType;
import io.actd.statemachine.cluster.ClusterTable;
import io.actd.statemachine.operation.AuthInfo;
import io.actd.statemachine.operation.Command;
import io.actd.statemachine.operation.Operation;
import io.actd.statemachine.operation.Operation.RequestLimits;
import io.actd.statemachine.operation.Permissions;
import io.actd.statemachine.operation.Permissions.Right;
import io.actd.statemachine.operation.State;
import java.util.List;
import java.util.function.Supplier;

/** Activates or deactivates an alarm (spec MT-3, MT-4). That needs the root role, except for the fence of a standby. */
public record AlarmChange(AlarmRequest request) implements Command, Operation.ForUser {

    @Override
    public Policy policy() {
        // A raised alarm stops the clients, and may be the fence of a standby.
        var kind = request.getAction() == AlarmRequest.AlarmAction.ACTIVATE ? Kind.ADMIN : Kind.MAINTENANCE;
        return Policy.write(Priority.ADMIN, kind, Feature.ETCD, BlockedBy.NONE, Idempotence.IDEMPOTENT);
    }

    @Override
    public void validate(RequestLimits limits) {
        EtcdError.INVALID_ALARM_ACTION.throwIf(request.getAction() == AlarmRequest.AlarmAction.UNRECOGNIZED);
    }

    @Override
    public void authorize(Permissions caller, State state) {
        boolean isFence = request.getAlarm() == AlarmType.CORRUPT
                && FenceIds.isFence(request.getMemberID())
                && ClusterTable.of(state).find(request.getMemberID()) == null;
        if (isFence) caller.requireAnyOf(Right.STANDBY);
        else caller.requireRoot();
    }

    @Override
    public Cost cost(State state) {
        return Cost.ofAuth(request.getAction() == AlarmRequest.AlarmAction.ACTIVATE ? AlarmTable.ALARM_BYTES : 0);
    }

    @Override
    public Effect evaluate(State state, Permissions caller) {
        var table = AlarmTable.of(state);
        boolean byMember = request.getAlarm() == AlarmType.NOSPACE
                && caller.identity().equals(AuthInfo.MEMBER)
                && ClusterTable.of(state).allows(Feature.EXTENSIONS);
        var alarm = AlarmMember.newBuilder()
                .setMemberID(request.getMemberID())
                .setAlarmValue(request.getAlarmValue())
                .build();
        // A member that lags may not know yet that it is a replica.
        boolean byReplica = byMember && ClusterTable.of(state).isReplica(request.getMemberID());
        Supplier<List<AlarmMember>> change =
                switch (request.getAction()) {
                    case ACTIVATE -> () -> byReplica ? List.of() : table.activate(alarm, byMember);
                    case DEACTIVATE ->
                        () -> byMember && !table.isAutomatic(alarm) ? List.of() : table.deactivate(alarm);
                    case GET -> () -> table.active(request.getAlarm()); // only in etcd's logs
                    case UNRECOGNIZED -> throw new RequestException(EtcdError.INVALID_ALARM_ACTION);
                };
        return () ->
                Result.of(AlarmResponse.newBuilder().setHeader(state.header()).addAllAlarms(change.get()));
    }
}

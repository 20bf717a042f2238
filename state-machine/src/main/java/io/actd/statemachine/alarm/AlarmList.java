package io.actd.statemachine.alarm;

import io.actd.protocol.Feature;
import io.actd.protocol.api.AlarmRequest;
import io.actd.protocol.api.AlarmResponse;
import io.actd.statemachine.operation.Operation;
import io.actd.statemachine.operation.Permissions;
import io.actd.statemachine.operation.Query;
import io.actd.statemachine.operation.State;

/** Lists the active alarms (spec MT-2). */
public record AlarmList(AlarmRequest request) implements Query, Operation.ForUser {

    @Override
    public Policy policy() {
        return Policy.read(Priority.ADMIN, Kind.MAINTENANCE, Feature.ETCD, Consistency.REPLICATED, ServedBy.VOTERS);
    }

    @Override
    public Result read(State state, Permissions caller) {
        var alarms = AlarmTable.of(state).active(request.getAlarm());
        return Result.of(AlarmResponse.newBuilder().setHeader(state.header()).addAllAlarms(alarms));
    }
}

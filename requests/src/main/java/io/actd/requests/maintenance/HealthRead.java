package io.actd.requests.maintenance;

import com.google.protobuf.ByteString;
import io.actd.protocol.Feature;
import io.actd.protocol.api.RangeRequest;
import io.actd.statemachine.kv.Range;
import io.actd.statemachine.operation.Operation;
import io.actd.statemachine.operation.Permissions;
import io.actd.statemachine.operation.Query;
import io.actd.statemachine.operation.State;

/** The read behind the health endpoints, of one key that need not exist (spec OP-71). */
public record HealthRead(boolean serializable) implements Query, Operation.Delegating {

    @Override
    public RangeRequest request() {
        return RangeRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8("health"))
                .setKeysOnly(true)
                .build();
    }

    @Override
    public Policy policy() {
        return Policy.read(Priority.STATUS, Kind.CONTROL, Feature.ETCD, Consistency.of(serializable), ServedBy.ALL);
    }

    @Override
    public Operation delegate() {
        return new Range(request());
    }

    @Override
    public Result read(State state, Permissions caller) {
        return new Range(request()).read(state, caller);
    }
}

package io.actd.actors.request.maintenance;

import com.google.protobuf.ByteString;
import io.actd.persistence.operation.DelegatingOperation;
import io.actd.persistence.operation.Operation;
import io.actd.persistence.operation.Permissions;
import io.actd.persistence.operation.Query;
import io.actd.persistence.operation.State;
import io.actd.persistence.state.kv.Range;
import io.actd.protocol.Feature;
import io.actd.protocol.api.RangeRequest;

/** The read behind the health endpoints, of one key that need not exist (spec OP-71). */
public record HealthRead(boolean serializable) implements Query, DelegatingOperation {

    @Override
    public RangeRequest request() {
        return RangeRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8("health"))
                .setKeysOnly(true)
                .build();
    }

    @Override
    public Policy policy() {
        return Policy.read(Priority.STATUS, null, Feature.ETCD, Consistency.of(serializable), ServedBy.ALL);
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

package io.actd.extensions.inspection;

import io.actd.extensions.inspection.kubernetes.KubernetesDecoder;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Feature;
import io.actd.protocol.extension.DecodeRequest;
import io.actd.protocol.extension.DecodeResponse;
import io.actd.protocol.extension.DecodedValue;
import io.actd.statemachine.operation.Operation;
import io.actd.statemachine.operation.Operation.RequestLimits;
import io.actd.statemachine.operation.Permissions;
import io.actd.statemachine.operation.Query;
import io.actd.statemachine.operation.State;

/**
 * Decodes the Kubernetes objects and the values of Pekko Persistence in the request. It reads nothing from the store,
 * so any user may call it.
 */
public record Decode(DecodeRequest request) implements Query.WithWorkingMemory, Operation.ForUser {
    private static final int MAX_VALUES = 100;
    private static final int MAX_KEY_BYTES = 64;

    /** No further value is decoded after this much work. That also bounds the response. */
    private static final int MAX_WORK_BYTES = 2 << 20;

    @Override
    public Policy policy() {
        return Policy.read(Priority.BULK, Kind.READ, Feature.ETCD, Consistency.SERIALIZABLE, ServedBy.ALL);
    }

    @Override
    public void validate(RequestLimits limits) {
        var invalid = EtcdError.INVALID_REQUEST;
        invalid.throwIf(request.getKvsCount() > MAX_VALUES, "there are more than " + MAX_VALUES + " values");
        invalid.throwIf(
                request.getOptions().getFingerprintKey().size() > MAX_KEY_BYTES,
                "fingerprint_key is longer than " + MAX_KEY_BYTES + " bytes");
    }

    @Override
    public Cost cost(State state) {
        return Cost.PAGE;
    }

    @Override
    public Result read(State state, Permissions caller, MemoryBudgets.Reservation memory) {
        var response = DecodeResponse.newBuilder().setHeader(state.header());
        var kubernetes = new KubernetesDecoder(request.getOptions(), memory);
        var pekko = new PekkoDecoder(request.getOptions().getFromSequenceNr(), memory);
        for (var kv : request.getKvsList()) {
            if (kubernetes.workBytes() + pekko.workBytes() >= MAX_WORK_BYTES) break;
            response.addValues(pekko.decode(kv.getKey(), kv.getValue())
                    .or(() -> kubernetes.decode(kv.getValue(), kv.getModRevision()))
                    .orElse(DecodedValue.getDefaultInstance()));
        }
        return Result.of(response);
    }
}

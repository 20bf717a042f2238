package io.actd.extensions.timetravel;

import com.google.protobuf.ByteString;
import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Feature;
import io.actd.protocol.extension.CheckProtectedRequest;
import io.actd.protocol.extension.CheckProtectedResponse;
import io.actd.protocol.mvcc.Event;
import io.actd.protocol.mvcc.KeyValue;
import io.actd.statemachine.operation.Operation.RequestLimits;
import io.actd.statemachine.operation.Permissions;
import io.actd.statemachine.operation.Query;
import io.actd.statemachine.operation.State;
import java.util.List;

/** Tells a client that writes old keys itself whether one of them is a {@link ProtectedKey}. It writes nothing. */
public record CheckProtected(CheckProtectedRequest request) implements Query {
    /** The limit on the keys of one request. */
    public static final int MAX_KEYS = 128;

    @Override
    public Policy policy() {
        return Policy.read(Priority.BULK, Kind.READ, Feature.ETCD, Consistency.LINEARIZABLE, ServedBy.ALL);
    }

    @Override
    public void validate(RequestLimits limits) {
        EtcdError.INVALID_REQUEST.throwIf(
                request.getKvsCount() > MAX_KEYS, "there are more than " + MAX_KEYS + " keys");
        for (var kv : request.getKvsList()) {
            EtcdError.KEY_NOT_PROVIDED.throwIf(kv.getKey().isEmpty());
        }
    }

    /** Requires the permission to write each key. The keys that the check reads are authorized as it does so. */
    @Override
    public void authorize(Permissions caller, State state) {
        caller.requireUser();
        for (var kv : request.getKvsList()) caller.requireWrite(KeyRange.of(kv.getKey(), ByteString.EMPTY));
    }

    @Override
    public Cost cost(State state) {
        return Cost.PAGE;
    }

    @Override
    public Result read(State state, Permissions caller) {
        long revision = state.store().revision();
        var neighbors = new Neighbors(state.store(), caller, List.of(revision), request.getKvsList());
        var protection = new KeyProtection(neighbors);
        var response = CheckProtectedResponse.newBuilder().setHeader(state.header(revision));
        for (var kv : request.getKvsList()) {
            if (!KeyProtection.isCandidate(Neighbors.text(kv.getKey()))) continue;
            neighbors.requireRead(KeyRange.of(kv.getKey(), ByteString.EMPTY));
            var kind = protection.kindOf(change(kv, state, revision));
            if (kind != null) return Result.of(response.setKey(kv.getKey()).setReason(kind.harm));
        }
        return Result.of(response);
    }

    private static Event change(KeyValue written, State state, long revision) {
        var change = Event.newBuilder().setKv(written);
        var current = state.store().getAt(written.getKey(), revision);
        return (current == null ? change : change.setPrevKv(current)).build();
    }
}

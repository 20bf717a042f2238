package io.actd.statemachine.kv;

import com.google.protobuf.ByteString;
import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.protocol.EtcdError;
import io.actd.protocol.SequentialKeys;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.PutOptions;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.PutResponse;
import io.actd.protocol.api.RequestOp;
import io.actd.statemachine.operation.Command;
import io.actd.statemachine.operation.Operation.RequestLimits;
import io.actd.statemachine.operation.Permissions;
import io.actd.statemachine.operation.State;
import java.util.List;
import java.util.function.LongPredicate;
import java.util.function.LongSupplier;

/**
 * Sets the value of a key (spec P-1 to P-8).
 *
 * @param options asks for a TTL or a sequential key
 */
public record Put(PutRequest request, PutOptions options) implements Command {

    private static final long KEY_HEAP_BYTES = 100;

    @Override
    public Policy policy() {
        return KvWriter.policy(options, BlockedBy.ANY_ALARM);
    }

    @Override
    public void validate(RequestLimits limits) {
        EtcdError.TTL_WITH_LEASE.throwIf(
                options.getTtlSeconds() > 0 && (request.getLease() != 0 || request.getIgnoreLease()));
        EtcdError.KEY_NOT_PROVIDED.throwIf(request.getKey().isEmpty()); // spec P-1
        EtcdError.VALUE_PROVIDED.throwIf(
                request.getIgnoreValue() && !request.getValue().isEmpty()); // spec P-5
        EtcdError.LEASE_PROVIDED.throwIf(request.getIgnoreLease() && request.getLease() != 0); // spec P-6
    }

    @Override
    public void authorize(Permissions caller, State state) {
        authorize(caller, state, lease -> true);
    }

    /** Checks the keys of the put's lease only if {@code isUnchecked} accepts its ID. */
    void authorize(Permissions caller, State state, LongPredicate isUnchecked) {
        var key = KeyRange.of(withFinalKey(state).getKey(), ByteString.EMPTY);
        caller.requireWrite(key);
        long lease = options.getTtlSeconds() > 0 ? options.getLeaseId() : request.getLease();
        if (lease != 0 && isUnchecked.test(lease)) caller.requireLeaseWrite(lease);
        if (request.getPrevKv()) caller.requireRead(key);
    }

    @Override
    public Cost cost(State state) {
        var put = withFinalKey(state);
        return KvWriter.cost(options, spaceBytes(put, state), heapBytes(put, options));
    }

    /** A put that keeps the value stores it again. */
    static long spaceBytes(PutRequest put, State state) {
        if (put.getIgnoreValue()) {
            return Cost.PUT_OVERHEAD_BYTES + state.store().index().liveBytes(put.getKey());
        }
        return Cost.PUT_OVERHEAD_BYTES + put.getKey().size() + put.getValue().size();
    }

    /** Assumes that the key is new. A key with a lease is in the index and twice in the lease table. */
    static long heapBytes(PutRequest put, PutOptions options) {
        return (KEY_HEAP_BYTES + put.getKey().size()) * (put.getLease() != 0 || options.getTtlSeconds() > 0 ? 3 : 1);
    }

    @Override
    public PutResponse emptyResponse() {
        return PutResponse.getDefaultInstance();
    }

    @Override
    public Effect evaluate(State state, Permissions caller) {
        var put = withFinalKey(state);
        var writes = KvChecks.check(
                state,
                new TxnReadView(state.store()),
                List.of(RequestOp.newBuilder().setRequestPut(put).build()),
                options);
        return Effect.writing(writes, () -> {
            var writer = new KvWriter(state, options);
            writer.put(put);
            return writer.commit(PutResponse.newBuilder()::setHeader);
        });
    }

    @Override
    public boolean readsRecords(State state) {
        return KvChecks.needsPrevious(request);
    }

    private PutRequest withFinalKey(State state) {
        return options.getSequential()
                ? SequentialKeys.name(request, state.store().revision() + 1)
                : request;
    }

    @Override
    public void encode(InternalRaftRequest.Builder entry) {
        entry.setPut(request);
        if (KvWriter.isSet(options)) entry.setPutOptions(options);
    }

    @Override
    public Command withLease(LongSupplier newLeaseId, long minTtlSeconds) {
        return new Put(request, KvWriter.withLease(options, newLeaseId, minTtlSeconds));
    }
}

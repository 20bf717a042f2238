package io.actd.statemachine.kv;

import com.google.common.collect.Iterables;
import io.actd.persistence.mvcc.index.ReadRevision;
import io.actd.protocol.Feature;
import io.actd.protocol.api.PutOptions;
import io.actd.protocol.api.RequestOp;
import io.actd.protocol.api.TxnRequest;
import io.actd.statemachine.operation.Operation.RequestLimits;
import io.actd.statemachine.operation.Permissions;
import io.actd.statemachine.operation.Query;
import io.actd.statemachine.operation.State;
import io.actd.statemachine.range.DeferredResponse;
import io.actd.statemachine.range.DeferredResponse.Read;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A transaction of ranges only, which needs no log entry (spec TX-17). */
public record ReadOnlyTxn(TxnRequest request) implements Query {
    /** Returns whether the transaction is read-only. */
    public static boolean accepts(TxnRequest request) {
        return Iterables.all(Txn.bothBranches(request), RequestOp::hasRequestRange);
    }

    /** It needs no read index if it has ranges, and all are serializable (spec TX-18). */
    @Override
    public Policy policy() {
        var ops = Txn.bothBranches(request);
        boolean local = !Iterables.isEmpty(ops)
                && Iterables.all(ops, op -> op.getRequestRange().getSerializable());
        return Policy.read(Priority.NORMAL, Kind.READ, Feature.ETCD, Consistency.of(local), ServedBy.VOTERS);
    }

    @Override
    public void validate(RequestLimits limits) {
        new Txn(request).validate(limits);
    }

    @Override
    public void authorize(Permissions caller, State state) {
        caller.identity(); // an invalid token fails even an empty txn (spec A-19)
        new Txn(request).authorize(caller, state);
    }

    /** Only the compares count, because the ranges are read while the response is sent. */
    @Override
    public Cost cost(State state) {
        if (request.getCompareCount() == 0) return Cost.LOOKUP;
        return new TxnWork(request, state).isShort() ? Cost.READ : Cost.PAGE;
    }

    @Override
    public Result read(State state, Permissions caller) {
        new TxnWork(request, state).requireBounded();
        var store = state.store();
        var before = new TxnReadView(store);
        var path = TxnPath.choose(before, request);
        KvChecks.check(state, before, path.leaves(), PutOptions.getDefaultInstance());
        store.reader().read(before.revision).close(); // throws if a compaction may have hidden keys from the compares
        List<@Nullable Read> reads = new ArrayList<>();
        var response =
                path.execute(op -> KvWriter.range(op.getRequestRange(), ReadRevision.of(before.revision), reads));
        store.operations().recordRead(before.reads() + reads.size());
        return Result.of(new DeferredResponse(
                store, response.setHeader(state.header(before.revision)).build(), reads));
    }
}

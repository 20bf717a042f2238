package io.actd.statemachine.kv;

import com.google.common.collect.Iterables;
import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.protocol.EtcdError;
import io.actd.protocol.RequestException;
import io.actd.protocol.SequentialKeys;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.PutOptions;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.RequestOp;
import io.actd.protocol.api.TxnRequest;
import io.actd.protocol.api.TxnResponse;
import io.actd.statemachine.operation.Command;
import io.actd.statemachine.operation.Operation;
import io.actd.statemachine.operation.Operation.RequestLimits;
import io.actd.statemachine.operation.Permissions;
import io.actd.statemachine.operation.State;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.function.ToLongFunction;

/**
 * A transaction that may write: it chooses all branches, checks all operations on that path, and then runs them at one
 * revision (spec TX-6, TX-8, TX-12).
 *
 * @param options apply to all its puts
 */
public record Txn(TxnRequest request, PutOptions options) implements Command {
    /**
     * Nesting multiplies the limit of spec TX-2, and each operation takes a hundred times its encoded size on the heap.
     */
    private static final int MAX_NESTED_OPS = 16_384;

    /** Creates a transaction without options. */
    public Txn(TxnRequest request) {
        this(request, PutOptions.getDefaultInstance());
    }

    /** Counts the compares and operations of a transaction, in both branches and at all depths. */
    public static int operations(TxnRequest txn) {
        int count = txn.getCompareCount();
        for (var op : bothBranches(txn)) count += 1 + (op.hasRequestTxn() ? operations(op.getRequestTxn()) : 0);
        return count;
    }

    static Iterable<RequestOp> bothBranches(TxnRequest txn) {
        return Iterables.concat(txn.getSuccessList(), txn.getFailureList());
    }

    @Override
    public Policy policy() {
        if (sum(request, put -> 1) > 0) return KvWriter.policy(options, BlockedBy.ANY_ALARM);
        return KvWriter.policy(options, ReadOnlyTxn.accepts(request) ? BlockedBy.NONE : BlockedBy.CORRUPT);
    }

    @Override
    public void validate(RequestLimits limits) {
        var txn = withFinalKeys(0); // sequential puts with the same prefix are not duplicates
        validate(txn, limits, limits.maxTxnOps());
        EtcdError.TOO_MANY_OPS.throwIf(operations(txn) > Math.max(MAX_NESTED_OPS, 3L * limits.maxTxnOps()));
        TxnOverlaps.requireNone(txn.getSuccessList());
        TxnOverlaps.requireNone(txn.getFailureList());
    }

    /** Checks in the order of spec TX-1. The limit shrinks with depth, so it also bounds the recursion (spec TX-2). */
    private void validate(TxnRequest txn, RequestLimits limits, int maxOps) {
        int count = Math.max(txn.getCompareCount(), Math.max(txn.getSuccessCount(), txn.getFailureCount()));
        EtcdError.TOO_MANY_OPS.throwIf(count > maxOps);
        for (var compare : txn.getCompareList()) {
            EtcdError.KEY_NOT_PROVIDED.throwIf(compare.getKey().isEmpty());
        }
        for (var op : bothBranches(txn)) {
            if (op.hasRequestTxn()) validate(op.getRequestTxn(), limits, maxOps - count);
            else operation(op, options).validate(limits);
        }
    }

    /** Checks all compares, and the operations of both branches. */
    @Override
    public void authorize(Permissions caller, State state) {
        var named = options.toBuilder().clearSequential().build();
        new Txn(withFinalKeys(state.store().revision() + 1), named).authorize(caller, state, new HashSet<>());
    }

    /** Checks each lease once, because that may take a step for each of the caller's permissions. */
    private void authorize(Permissions caller, State state, Set<Long> checkedLeases) {
        for (var compare : request.getCompareList()) {
            caller.requireRead(KeyRange.of(compare.getKey(), compare.getRangeEnd()));
        }
        for (var op : bothBranches(request)) {
            switch (operation(op, options)) {
                case Txn nested -> nested.authorize(caller, state, checkedLeases);
                case Put put -> put.authorize(caller, state, checkedLeases::add);
                case Operation other -> other.authorize(caller, state);
            }
        }
    }

    private static Operation operation(RequestOp op, PutOptions options) {
        return switch (op.getRequestCase()) {
            case REQUEST_RANGE -> new Range(op.getRequestRange());
            case REQUEST_PUT -> new Put(op.getRequestPut(), options);
            case REQUEST_DELETE_RANGE -> new DeleteRange(op.getRequestDeleteRange());
            case REQUEST_TXN -> new Txn(op.getRequestTxn(), options);
            case REQUEST_NOT_SET -> throw new RequestException(EtcdError.KEY_NOT_FOUND); // spec TX-3
        };
    }

    @Override
    public Cost cost(State state) {
        var txn = withFinalKeys(0); // the size of a sequential key is the same at any revision
        var cost = KvWriter.cost(
                options, sum(txn, put -> Put.spaceBytes(put, state)), sum(txn, put -> Put.heapBytes(put, options)));
        return new TxnWork(request, state).isShort() ? cost : cost.with(Work.PAGE);
    }

    @Override
    public void requireBoundedWork(State state, Permissions caller) {
        new TxnWork(request, state).requireBounded();
    }

    /** Sums over the puts of the more expensive branch. */
    private static long sum(TxnRequest txn, ToLongFunction<PutRequest> cost) {
        return Math.max(sum(txn.getSuccessList(), cost), sum(txn.getFailureList(), cost));
    }

    private static long sum(List<RequestOp> ops, ToLongFunction<PutRequest> cost) {
        long sum = 0;
        for (var op : ops) {
            if (op.hasRequestPut()) sum += cost.applyAsLong(op.getRequestPut());
            else if (op.hasRequestTxn()) sum += sum(op.getRequestTxn(), cost);
        }
        return sum;
    }

    @Override
    public TxnResponse emptyResponse() {
        return TxnResponse.getDefaultInstance();
    }

    @Override
    public Effect evaluate(State state, Permissions caller) {
        var before = new TxnReadView(state.store());
        var path = TxnPath.choose(before, withFinalKeys(before.revision + 1));
        var writes = KvChecks.check(state, before, path.leaves(), options);
        return Effect.writing(writes, () -> {
            var writer = new KvWriter(state, options);
            writer.txn.countRanges(before.reads());
            return writer.commit(path.execute(writer::execute)::setHeader);
        });
    }

    @Override
    public boolean readsRecords(State state) {
        return sum(request, put -> KvChecks.needsPrevious(put) ? 1 : 0) > 0
                || new TxnWork(request, state).comparesRecords();
    }

    private TxnRequest withFinalKeys(long revision) {
        return options.getSequential() ? SequentialKeys.name(request, revision) : request;
    }

    @Override
    public void encode(InternalRaftRequest.Builder entry) {
        entry.setTxn(request);
        if (KvWriter.isSet(options)) entry.setPutOptions(options);
    }

    @Override
    public Command withLease(LongSupplier newLeaseId, long minTtlSeconds) {
        return new Txn(request, KvWriter.withLease(options, newLeaseId, minTtlSeconds));
    }
}

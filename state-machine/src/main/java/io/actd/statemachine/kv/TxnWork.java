package io.actd.statemachine.kv;

import com.google.common.collect.Iterables;
import com.google.common.collect.Lists;
import io.actd.persistence.mvcc.index.ReadRevision;
import io.actd.persistence.mvcc.read.RangeSelection;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.DeleteRangeRequest;
import io.actd.protocol.api.TxnRequest;
import io.actd.statemachine.operation.Command;
import io.actd.statemachine.operation.State;
import io.actd.statemachine.range.DeferredResponse;
import java.util.ArrayList;
import java.util.List;

/**
 * How much of the store the compares and deletes of a txn visit, in both branches and at all depths. Reads only the
 * index.
 */
final class TxnWork {
    /** Always allowed. It covers 128 compares of the largest values. */
    private static final long ALLOWED_BYTES = 256 << 20;

    private final State state;
    private final List<DeferredResponse.Read> compared = new ArrayList<>();
    private final List<DeleteRangeRequest> deletes = new ArrayList<>();

    TxnWork(TxnRequest txn, State state) {
        this.state = state;
        add(txn, ReadRevision.of(state.store().revision()));
    }

    private void add(TxnRequest txn, ReadRevision present) {
        for (var compare : txn.getCompareList()) {
            if (!CompareEvaluator.isInIndex(compare)) {
                compared.add(DeferredResponse.Read.previous(compare.getKey(), compare.getRangeEnd(), present));
            }
        }
        for (var op : Txn.bothBranches(txn)) {
            if (op.hasRequestDeleteRange()) deletes.add(op.getRequestDeleteRange());
            else if (op.hasRequestTxn()) add(op.getRequestTxn(), present);
        }
    }

    /** Visits a bounded part of the index. */
    boolean isShort() {
        int left = Command.MANY_KEYS;
        for (var delete : deletes) left -= DeleteRange.visitedKeys(delete, state, left);
        return left > 0 && DeferredResponse.isSmall(state.store(), compared);
    }

    boolean comparesRecords() {
        return compared.stream()
                .anyMatch(read -> !read.range().isSingle()
                        || state.store().index().liveBytes(read.request().getKey()) > 0);
    }

    /**
     * Rejects a txn whose ranges, without the largest, amount to more than two passes over the store. Only repeated
     * ranges do.
     */
    void requireBounded() {
        if (compared.size() + deletes.size() <= 1) return;
        var store = state.store();
        long left = ALLOWED_BYTES
                + 2 * (store.space().sizeInUseBytes() + store.space().recordCount() * RangeSelection.MIN_KEY_BYTES);
        Iterable<Long> costs = Iterables.concat(
                Lists.transform(compared, read -> store.reader()
                        .readCost(read.range(), read.revision(), 0, Long.MAX_VALUE, false)
                        .bytes()),
                Lists.transform(
                        deletes,
                        delete -> (long) DeleteRange.visitedKeys(delete, state, Integer.MAX_VALUE)
                                * RangeSelection.MIN_KEY_BYTES));
        long largest = 0;
        for (long cost : costs) {
            largest = Math.max(largest, cost);
            left -= cost;
            EtcdError.TOO_MANY_OPS.throwIf(
                    left + largest < 0, "its compares and deletes visit the same keys too often");
        }
    }
}

package io.actd.statemachine.kv;

import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.RequestOp;
import java.util.List;

/**
 * Detects two changes of one key in one branch of a txn (spec TX-4), to the extent that etcd does (spec TX-5). The two
 * branches of a nested txn are mutually exclusive, so they may change the same key.
 *
 * <p>It runs before the caller is authorized, and needs O(n log n) lookups for n operations at any nesting.
 */
final class TxnOverlaps {
    private TxnOverlaps() {}

    /** Rejects the operations if one of them changes what another one puts. */
    static void requireNone(List<RequestOp> ops) {
        if (ops.size() > 1 || (ops.size() == 1 && ops.get(0).hasRequestTxn())) collect(ops);
    }

    /**
     * Collects the list's deletes first, then its nested txns in order, then its puts. Each is checked against all
     * earlier ones.
     */
    private static KeyChanges collect(List<RequestOp> ops) {
        var all = new KeyChanges();
        for (RequestOp op : ops) {
            if (!op.hasRequestDeleteRange()) continue;
            var delete = op.getRequestDeleteRange();
            var range = KeyRange.of(delete.getKey(), delete.getRangeEnd());
            if (!range.isOpen()) all.delete(range); // etcd does not see open-ended deletes here (spec TX-5)
        }
        for (RequestOp op : ops) {
            if (!op.hasRequestTxn()) continue;
            var txn = op.getRequestTxn();
            var nested = collect(txn.getSuccessList()).union(collect(txn.getFailureList()));
            EtcdError.DUPLICATE_KEY.throwIf(all.changesPutOf(nested));
            all = all.union(nested);
        }
        for (RequestOp op : ops) {
            if (!op.hasRequestPut()) continue;
            var key = op.getRequestPut().getKey();
            EtcdError.DUPLICATE_KEY.throwIf(!all.put(key) || all.deletes(key));
        }
        return all;
    }
}

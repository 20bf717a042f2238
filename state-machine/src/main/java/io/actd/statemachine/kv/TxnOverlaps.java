package io.actd.statemachine.kv;

import com.google.common.collect.Iterables;
import com.google.protobuf.ByteString;
import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.RequestOp;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Detects two changes of one key in one branch of a txn (spec TX-4), to the extent that etcd does (spec TX-5).
 *
 * <p>An instance represents one list of operations: the keys it puts and the ranges it deletes, including those of
 * nested txns. The two branches of a nested txn are mutually exclusive, so they may put the same key.
 */
final class TxnOverlaps {
    private final Set<ByteString> puts = new HashSet<>();
    private final Set<ByteString> deletedKeys = new HashSet<>();
    private final List<KeyRange> deletedRanges = new ArrayList<>();

    private TxnOverlaps() {}

    /** Rejects the operations if one of them changes what another one puts. */
    static void requireNone(List<RequestOp> ops) {
        if (ops.size() > 1 || (ops.size() == 1 && ops.get(0).hasRequestTxn())) collect(ops);
    }

    /**
     * Collects the list's deletes first, then its nested txns in order, then its puts. Each is checked against all
     * earlier ones.
     */
    private static TxnOverlaps collect(List<RequestOp> ops) {
        var all = new TxnOverlaps();
        for (RequestOp op : ops) {
            if (op.hasRequestDeleteRange()) {
                var delete = op.getRequestDeleteRange();
                all.delete(KeyRange.of(delete.getKey(), delete.getRangeEnd()));
            }
        }
        for (RequestOp op : ops) {
            if (op.hasRequestTxn()) {
                all.nested(
                        collect(op.getRequestTxn().getSuccessList()),
                        collect(op.getRequestTxn().getFailureList()));
            }
        }
        for (RequestOp op : ops) {
            if (op.hasRequestPut()) all.put(op.getRequestPut().getKey());
        }
        return all;
    }

    private void delete(KeyRange range) {
        if (range.isSingle()) {
            deletedKeys.add(range.key());
        } else if (!range.isOpen()) { // etcd does not see open-ended deletes here (spec TX-5)
            deletedRanges.add(range);
        }
    }

    private void put(ByteString key) {
        EtcdError.DUPLICATE_KEY.throwIf(!puts.add(key) || isDeleted(key));
    }

    private void nested(TxnOverlaps success, TxnOverlaps failure) {
        for (ByteString key : success.puts) put(key);
        for (ByteString key : failure.puts) {
            if (!success.puts.contains(key)) put(key);
        }
        deletedKeys.addAll(success.deletedKeys);
        deletedKeys.addAll(failure.deletedKeys);
        deletedRanges.addAll(success.deletedRanges);
        deletedRanges.addAll(failure.deletedRanges);
    }

    private boolean isDeleted(ByteString key) {
        return deletedKeys.contains(key) || Iterables.any(deletedRanges, range -> range.contains(key));
    }
}

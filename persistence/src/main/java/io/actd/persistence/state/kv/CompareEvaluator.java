package io.actd.persistence.state.kv;

import com.google.common.collect.Iterables;
import com.google.protobuf.ByteString;
import io.actd.persistence.mvcc.KeyRange;
import io.actd.persistence.mvcc.MvccStore;
import io.actd.persistence.mvcc.ReadRevision;
import io.actd.persistence.range.DeferredResponse;
import io.actd.protocol.api.Compare;
import io.actd.protocol.api.TxnRequest;
import io.actd.protocol.mvcc.KeyValue;
import java.util.ArrayList;
import java.util.List;

/** Evaluates the compares of a txn (spec TX-13 to TX-16). */
final class CompareEvaluator {
    private CompareEvaluator() {}

    /** Returns whether the compares at all depths read little of the store. Visits a bounded part of the index. */
    static boolean isShort(TxnRequest txn, MvccStore store) {
        var reads = new ArrayList<DeferredResponse.Read>();
        addReads(txn, ReadRevision.of(store.revision()), reads);
        return DeferredResponse.isSmall(store, reads);
    }

    private static void addReads(TxnRequest txn, ReadRevision present, List<DeferredResponse.Read> reads) {
        for (var compare : txn.getCompareList()) {
            if (!isInIndex(compare))
                reads.add(DeferredResponse.Read.previous(compare.getKey(), compare.getRangeEnd(), present));
        }
        for (var op : txn.getSuccessList()) if (op.hasRequestTxn()) addReads(op.getRequestTxn(), present, reads);
        for (var op : txn.getFailureList()) if (op.hasRequestTxn()) addReads(op.getRequestTxn(), present, reads);
    }

    private static boolean isInIndex(Compare compare) {
        return compare.getRangeEnd().isEmpty() && compare.getTarget() == Compare.CompareTarget.MOD;
    }

    static boolean allHold(TxnReadView view, Iterable<Compare> compares) {
        return Iterables.all(compares, compare -> holds(view, compare)); // an empty list too (spec TX-7)
    }

    private static boolean holds(TxnReadView view, Compare compare) {
        if (isInIndex(compare)) {
            return holds(
                    compare,
                    KeyValue.newBuilder()
                            .setModRevision(view.modRevision(compare.getKey()))
                            .build());
        }
        if (compare.getRangeEnd().isEmpty()) {
            var kv = view.get(compare.getKey());
            return kv == null ? holdsForMissing(compare) : holds(compare, kv);
        }
        var range = KeyRange.of(compare.getKey(), compare.getRangeEnd());
        return view.allMatch(range, kv -> holds(compare, kv), holdsForMissing(compare));
    }

    /** A missing key has zeros but no value, so every value comparison fails, even NOT_EQUAL (spec TX-14). */
    private static boolean holdsForMissing(Compare compare) {
        return compare.getTarget() != Compare.CompareTarget.VALUE && holds(compare, KeyValue.getDefaultInstance());
    }

    private static boolean holds(Compare compare, KeyValue kv) {
        // A union member that does not belong to the target reads as 0 (spec TX-16).
        int order =
                switch (compare.getTarget()) {
                    case VERSION -> Long.compare(kv.getVersion(), compare.getVersion());
                    case CREATE -> Long.compare(kv.getCreateRevision(), compare.getCreateRevision());
                    case MOD -> Long.compare(kv.getModRevision(), compare.getModRevision());
                    case LEASE -> Long.compare(kv.getLease(), compare.getLease());
                    case VALUE ->
                        ByteString.unsignedLexicographicalComparator().compare(kv.getValue(), compare.getValue());
                    case UNRECOGNIZED -> 0;
                };
        return switch (compare.getResult()) {
            case EQUAL -> order == 0;
            case NOT_EQUAL -> order != 0;
            case GREATER -> order > 0;
            case LESS -> order < 0;
            case UNRECOGNIZED -> true;
        };
    }
}

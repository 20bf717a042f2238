package io.actd.statemachine.kv;

import com.google.common.collect.Iterables;
import com.google.protobuf.ByteString;
import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.protocol.api.Compare;
import io.actd.protocol.mvcc.KeyValue;

/** Evaluates the compares of a txn (spec TX-13 to TX-16). */
final class CompareEvaluator {
    private CompareEvaluator() {}

    static boolean isInIndex(Compare compare) {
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

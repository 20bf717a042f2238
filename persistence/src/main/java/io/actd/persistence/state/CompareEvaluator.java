package io.actd.persistence.state;

import com.google.protobuf.ByteString;
import io.actd.persistence.mvcc.KeyRange;
import io.actd.protocol.api.Compare;
import io.actd.protocol.mvcc.KeyValue;

/** Evaluates the compares of a txn (spec TX-13 to TX-16). */
final class CompareEvaluator {
    private CompareEvaluator() {}

    static boolean hold(TxnReadView view, Iterable<Compare> compares) {
        for (Compare compare : compares) {
            if (!holds(view, compare)) return false;
        }
        return true; // an empty list too (spec TX-7)
    }

    private static boolean holds(TxnReadView view, Compare compare) {
        if (compare.getRangeEnd().isEmpty()) {
            var pair = view.get(compare.getKey());
            return pair == null ? holdsForMissing(compare) : holds(compare, pair);
        }
        var range = KeyRange.of(compare.getKey(), compare.getRangeEnd());
        return view.allMatch(range, pair -> holds(compare, pair), holdsForMissing(compare));
    }

    /** A missing key has zeros, but no value: nothing is true about it, not even NOT_EQUAL (spec TX-14). */
    private static boolean holdsForMissing(Compare compare) {
        return compare.getTarget() != Compare.CompareTarget.VALUE && holds(compare, KeyValue.getDefaultInstance());
    }

    private static boolean holds(Compare compare, KeyValue pair) {
        // A union member that does not belong to the target reads as 0 (spec TX-16).
        int order =
                switch (compare.getTarget()) {
                    case VERSION -> Long.compare(pair.getVersion(), compare.getVersion());
                    case CREATE -> Long.compare(pair.getCreateRevision(), compare.getCreateRevision());
                    case MOD -> Long.compare(pair.getModRevision(), compare.getModRevision());
                    case LEASE -> Long.compare(pair.getLease(), compare.getLease());
                    case VALUE ->
                        ByteString.unsignedLexicographicalComparator().compare(pair.getValue(), compare.getValue());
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

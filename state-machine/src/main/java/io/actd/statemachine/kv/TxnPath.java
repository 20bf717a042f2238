package io.actd.statemachine.kv;

import io.actd.protocol.api.RequestOp;
import io.actd.protocol.api.ResponseHeader;
import io.actd.protocol.api.ResponseOp;
import io.actd.protocol.api.TxnRequest;
import io.actd.protocol.api.TxnResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/**
 * The branches a txn takes. All of them are chosen before anything runs, so a nested compare never sees an earlier
 * operation of its own txn (spec TX-6).
 *
 * @param succeeded whether the compares held
 * @param ops the operations of the branch taken
 * @param nested paths of the nested txns among {@link #ops}, in order
 */
record TxnPath(boolean succeeded, List<RequestOp> ops, List<TxnPath> nested) {
    static TxnPath choose(TxnReadView before, TxnRequest txn) {
        boolean succeeded = CompareEvaluator.allHold(before, txn.getCompareList());
        var ops = succeeded ? txn.getSuccessList() : txn.getFailureList();
        List<TxnPath> nested = List.of();
        for (RequestOp op : ops) {
            if (!op.hasRequestTxn()) continue;
            if (nested.isEmpty()) nested = new ArrayList<>();
            nested.add(choose(before, op.getRequestTxn()));
        }
        return new TxnPath(succeeded, ops, nested);
    }

    /** The operations on the path in the order in which they run, without the nested txns themselves. */
    List<RequestOp> leaves() {
        if (nested.isEmpty()) return ops;
        var leaves = new ArrayList<RequestOp>();
        addLeavesTo(leaves);
        return leaves;
    }

    private void addLeavesTo(List<RequestOp> leaves) {
        var paths = nested.iterator();
        for (var op : ops) {
            if (op.hasRequestTxn()) paths.next().addLeavesTo(leaves);
            else leaves.add(op);
        }
    }

    /**
     * Executes depth first in list order (spec TX-10, TX-11). The header is all zero, as it stays in a nested txn (spec
     * H-2).
     */
    TxnResponse.Builder execute(Function<RequestOp, ResponseOp.Builder> leaf) {
        var response = TxnResponse.newBuilder().setSucceeded(succeeded).setHeader(ResponseHeader.getDefaultInstance());
        var paths = nested.iterator();
        for (var op : ops) {
            response.addResponses(
                    op.hasRequestTxn()
                            ? ResponseOp.newBuilder()
                                    .setResponseTxn(paths.next().execute(leaf))
                            : leaf.apply(op));
        }
        return response;
    }
}

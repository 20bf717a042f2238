package io.actd.persistence.state;

import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.RequestOp;
import io.actd.protocol.api.TxnRequest;
import java.util.List;
import java.util.function.ToLongFunction;

/** The bytes that a command is charged against the space quota (spec MT-6). */
final class SpaceCost {
    static final long PUT_OVERHEAD_BYTES = 256;
    private static final long LEASE_BYTES = 64;

    private SpaceCost() {}

    static long of(InternalRaftRequest request) {
        return of(
                request,
                put -> PUT_OVERHEAD_BYTES + put.getKey().size() + put.getValue().size(),
                LEASE_BYTES);
    }

    /** The cost of a command, given that of a put and of a lease. A txn costs as much as its more expensive branch. */
    static long of(InternalRaftRequest request, ToLongFunction<PutRequest> putCost, long leaseCost) {
        if (request.hasLeaseGrant()) return leaseCost;
        if (!request.hasPut() && !request.hasTxn()) return 0;
        var plain = PutRewriter.rewrite(request, 0); // the size of a sequential key is the same at any revision
        long cost = plain.hasPut() ? putCost.applyAsLong(plain.getPut()) : of(plain.getTxn(), putCost);
        return cost > 0 && request.getPutOptions().getTtlSeconds() > 0 ? cost + leaseCost : cost;
    }

    private static long of(TxnRequest txn, ToLongFunction<PutRequest> putCost) {
        return Math.max(of(txn.getSuccessList(), putCost), of(txn.getFailureList(), putCost));
    }

    private static long of(List<RequestOp> ops, ToLongFunction<PutRequest> putCost) {
        long sum = 0;
        for (RequestOp op : ops) {
            if (op.hasRequestPut()) {
                sum += putCost.applyAsLong(op.getRequestPut());
            } else if (op.hasRequestTxn()) {
                sum += of(op.getRequestTxn(), putCost);
            }
        }
        return sum;
    }
}

package io.actd.requests;

import com.google.common.collect.Iterables;
import com.google.protobuf.ByteString;
import io.actd.protocol.api.InternalRaftRequestOrBuilder;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.RequestOp;
import io.actd.protocol.api.TxnRequest;
import io.actd.statemachine.operation.Operation.Cost;
import java.util.List;

/**
 * Decides which commands a full store still accepts, so that the locks of an application outlast NOSPACE
 * ({@code --nospace-exempt-prefixes}). These are the puts under some prefixes and the lease grants, up to a limit.
 * Thread-safe.
 */
final class NoSpaceExemption {
    private final List<ByteString> prefixes;

    // Every client may grant leases, so the grants have a count of their own. Both counts are guarded by this.
    private long grantBytes;
    private long putBytes;

    /** Creates an exemption that covers nothing if there are no prefixes. */
    NoSpaceExemption(List<String> prefixes) {
        this.prefixes = prefixes.stream().map(ByteString::copyFromUtf8).toList();
    }

    /** Returns whether an entry grants a lease, or puts only keys under the prefixes. */
    boolean covers(InternalRaftRequestOrBuilder entry) {
        if (prefixes.isEmpty()) return false;
        return entry.hasLeaseGrant()
                || (entry.hasPut() && covers(entry.getPut()))
                || (entry.hasTxn() && covers(entry.getTxn()));
    }

    private boolean covers(PutRequest put) {
        return prefixes.stream().anyMatch(put.getKey()::startsWith);
    }

    private boolean covers(TxnRequest txn) {
        return Iterables.all(Iterables.concat(txn.getSuccessList(), txn.getFailureList()), this::covers);
    }

    private boolean covers(RequestOp op) {
        if (op.hasRequestPut()) return covers(op.getRequestPut());
        return !op.hasRequestTxn() || covers(op.getRequestTxn());
    }

    /**
     * Counts a covered entry for which the store has no space.
     *
     * @param limitBytes of disk space plus heap, for the grants and for the puts
     * @return false if the entry would exceed the limit, and so must be rejected
     */
    synchronized boolean tryCharge(InternalRaftRequestOrBuilder entry, Cost cost, long limitBytes) {
        long bytes = cost.spaceBytes() + cost.heapBytes();
        if (bytes + (entry.hasLeaseGrant() ? grantBytes : putBytes) > limitBytes) return false;
        if (entry.hasLeaseGrant()) grantBytes += bytes;
        else putBytes += bytes;
        return true;
    }

    /** Begins to count anew, because the store has space again. */
    synchronized void reset() {
        grantBytes = 0;
        putBytes = 0;
    }
}

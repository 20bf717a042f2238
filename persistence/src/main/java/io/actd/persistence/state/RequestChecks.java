package io.actd.persistence.state;

import io.actd.protocol.EtcdError;
import io.actd.protocol.api.AlarmRequest;
import io.actd.protocol.api.Compare;
import io.actd.protocol.api.DeleteRangeRequest;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RequestOp;
import io.actd.protocol.api.TxnRequest;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Validates requests before they are proposed (spec O-1 step 6). Each check returns the error, or null if the request
 * is valid.
 */
public final class RequestChecks {
    /** Nesting multiplies the limit of spec TX-2, and each operation takes a hundred times its encoded size on the heap. */
    private static final int MAX_NESTED_OPS = 16_384;

    private RequestChecks() {}

    /** Requires a key and defined sort options. */
    public static @Nullable EtcdError check(RangeRequest request) {
        if (request.getKey().isEmpty()) return EtcdError.KEY_NOT_PROVIDED; // spec K-4
        if (request.getSortOrder() == RangeRequest.SortOrder.UNRECOGNIZED
                || request.getSortTarget() == RangeRequest.SortTarget.UNRECOGNIZED) {
            return EtcdError.INVALID_SORT_OPTION; // spec RG-14
        }
        return null;
    }

    /** Requires a key, and no value or lease if the request ignores it. */
    public static @Nullable EtcdError check(PutRequest request) {
        if (request.getKey().isEmpty()) return EtcdError.KEY_NOT_PROVIDED; // spec P-1
        if (request.getIgnoreValue() && !request.getValue().isEmpty()) return EtcdError.VALUE_PROVIDED; // spec P-5
        if (request.getIgnoreLease() && request.getLease() != 0) return EtcdError.LEASE_PROVIDED; // spec P-6
        return null;
    }

    /** Requires a key. */
    public static @Nullable EtcdError check(DeleteRangeRequest request) {
        return request.getKey().isEmpty() ? EtcdError.KEY_NOT_PROVIDED : null;
    }

    /** Rejects an undefined action, which would be replicated to every member for nothing (spec MT-4). */
    public static @Nullable EtcdError check(AlarmRequest request) {
        return request.getAction() == AlarmRequest.AlarmAction.UNRECOGNIZED ? EtcdError.INVALID_ALARM_ACTION : null;
    }

    /**
     * Validates the size and the operations of a txn, and rejects conflicting changes of one key.
     *
     * @param maxTxnOps the limit of spec TX-2
     */
    public static @Nullable EtcdError check(TxnRequest request, int maxTxnOps) {
        var error = checkStructure(request, maxTxnOps);
        if (error != null) return error;
        if (operations(request) > Math.max(MAX_NESTED_OPS, 3L * maxTxnOps)) return EtcdError.TOO_MANY_OPS;
        return TxnOverlaps.existIn(request.getSuccessList()) || TxnOverlaps.existIn(request.getFailureList())
                ? EtcdError.DUPLICATE_KEY
                : null;
    }

    /** Counts the compares and operations of a txn, in both branches and at all depths. */
    public static int operations(TxnRequest request) {
        return request.getCompareCount() + operations(request.getSuccessList()) + operations(request.getFailureList());
    }

    private static int operations(List<RequestOp> ops) {
        int count = ops.size();
        for (RequestOp op : ops) {
            if (op.hasRequestTxn()) count += operations(op.getRequestTxn());
        }
        return count;
    }

    /** Returns true if the txn needs no log entry (spec TX-17). */
    public static boolean isReadOnly(TxnRequest request) {
        return onlyRanges(request.getSuccessList(), false) && onlyRanges(request.getFailureList(), false);
    }

    /** Returns true if the txn can be served without a read index (spec TX-18). It must have at least one range. */
    public static boolean isSerializable(TxnRequest request) {
        return request.getSuccessCount() + request.getFailureCount() > 0
                && onlyRanges(request.getSuccessList(), true)
                && onlyRanges(request.getFailureList(), true);
    }

    /** Checks in the order of spec TX-1. The limit shrinks with depth, so it also bounds the recursion (spec TX-2). */
    private static @Nullable EtcdError checkStructure(TxnRequest request, int maxTxnOps) {
        int operations =
                Math.max(request.getCompareCount(), Math.max(request.getSuccessCount(), request.getFailureCount()));
        if (operations > maxTxnOps) return EtcdError.TOO_MANY_OPS;
        for (Compare compare : request.getCompareList()) {
            if (compare.getKey().isEmpty()) return EtcdError.KEY_NOT_PROVIDED;
        }
        var error = checkOps(request.getSuccessList(), maxTxnOps - operations);
        return error != null ? error : checkOps(request.getFailureList(), maxTxnOps - operations);
    }

    private static @Nullable EtcdError checkOps(List<RequestOp> ops, int maxTxnOps) {
        for (RequestOp op : ops) {
            var error =
                    switch (op.getRequestCase()) {
                        case REQUEST_RANGE -> check(op.getRequestRange());
                        case REQUEST_PUT -> check(op.getRequestPut());
                        case REQUEST_DELETE_RANGE -> check(op.getRequestDeleteRange());
                        case REQUEST_TXN -> checkStructure(op.getRequestTxn(), maxTxnOps);
                        case REQUEST_NOT_SET -> EtcdError.KEY_NOT_FOUND; // spec TX-3
                    };
            if (error != null) return error;
        }
        return null;
    }

    private static boolean onlyRanges(List<RequestOp> ops, boolean serializable) {
        for (RequestOp op : ops) {
            if (!op.hasRequestRange()) return false;
            if (serializable && !op.getRequestRange().getSerializable()) return false;
        }
        return true;
    }
}

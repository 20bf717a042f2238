package io.actd.statemachine.kv;

import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.PutOptions;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.RequestOp;
import io.actd.statemachine.lease.LeaseTable;
import io.actd.statemachine.operation.Command.Writes;
import io.actd.statemachine.operation.State;
import java.util.List;

/**
 * Checks operations against the state before them, so that they cannot fail once they have started to run (spec TX-8).
 */
final class KvChecks {
    private KvChecks() {}

    /**
     * Returns what the operations will write.
     *
     * @param ops in the order in which they would run, without nested transactions
     */
    static Writes check(State state, TxnReadView before, List<RequestOp> ops, PutOptions options) {
        var leases = LeaseTable.of(state);
        if (KvWriter.isSet(options)) checkOptions(leases, before, ops, options);
        boolean hasPuts = false;
        boolean hasIgnoreFlags = false;
        for (var op : ops) {
            long revision = op.getRequestRange().getRevision();
            EtcdError.FUTURE_REVISION.throwIf(revision > before.revision); // spec TX-9
            EtcdError.COMPACTED.throwIf(
                    revision != 0 && revision < state.store().compactedRevision());
            EtcdError.COMPACTED.throwIf(revision != 0 && state.store().jumps().isLost(revision));
            if (!op.hasRequestPut()) continue;
            var put = op.getRequestPut();
            // The lease is checked before the key (spec P-2, P-5 to P-7).
            EtcdError.LEASE_NOT_FOUND.throwIf(put.getLease() != 0 && !leases.exists(put.getLease()));
            // The record is read now, while the command can still wait for its repair.
            EtcdError.KEY_NOT_FOUND.throwIf(needsPrevious(put) && before.get(put.getKey()) == null);
            hasPuts = true;
            hasIgnoreFlags |= needsPrevious(put);
        }
        if (hasIgnoreFlags) checkDeletedEarlier(ops);
        return hasPuts
                ? new Writes.Operations(ops, options.getTtlSeconds() > 0 ? options.getLeaseId() : 0)
                : Writes.NONE;
    }

    static boolean needsPrevious(PutRequest put) {
        return put.getIgnoreValue() || put.getIgnoreLease();
    }

    private static void checkOptions(LeaseTable leases, TxnReadView before, List<RequestOp> ops, PutOptions options) {
        EtcdError.LEASE_TTL_TOO_LARGE.throwIf(options.getTtlSeconds() > LeaseTable.MAX_TTL_SECONDS);
        var puts = ops.stream()
                .filter(RequestOp::hasRequestPut)
                .map(RequestOp::getRequestPut)
                .toList();
        for (var put : puts) {
            EtcdError.SEQUENTIAL_KEY_EXISTS.throwIf(options.getSequential() && before.modRevision(put.getKey()) != 0);
        }
        EtcdError.LEASE_EXISTS.throwIf(
                !puts.isEmpty() && options.getTtlSeconds() > 0 && leases.exists(options.getLeaseId()));
    }

    /**
     * Rejects a put with ignore_value or ignore_lease whose key an earlier operation deletes. Validation catches most
     * of these; the rest would have no previous key-value (spec TX-5).
     */
    private static void checkDeletedEarlier(List<RequestOp> ops) {
        var changes = new KeyChanges();
        for (var op : ops) {
            var key = op.getRequestPut().getKey();
            if (op.hasRequestDeleteRange()) {
                var delete = op.getRequestDeleteRange();
                changes.delete(KeyRange.of(delete.getKey(), delete.getRangeEnd()));
            } else if (op.hasRequestPut() && changes.put(key) && needsPrevious(op.getRequestPut())) {
                EtcdError.KEY_NOT_FOUND.throwIf(changes.deletes(key));
            }
        }
    }
}

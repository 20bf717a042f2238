package io.actd.persistence.state;

import com.google.protobuf.ByteString;
import io.actd.persistence.mvcc.KeyRange;
import io.actd.persistence.mvcc.MvccStore;
import io.actd.persistence.mvcc.WriteTxn;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.AlarmType;
import io.actd.protocol.extension.UndoRequest;
import io.actd.protocol.mvcc.Event;
import java.util.LinkedHashSet;

/**
 * Executes an undo in two passes over its {@link UndoPlan}, so that its values are never all in memory: the first checks
 * the changes, and the second writes them at one revision. Writer thread only.
 */
record UndoExecutor(MvccStore store, LeaseTable leases, AlarmView alarms, QuotaTable quotas, ResponseHeaders headers) {
    CommandResult execute(UndoRequest request, AuthChecks checks) {
        var plan = new UndoPlan(request, store, leases);
        var failure = plan.check();
        if (failure != null) return CommandResult.failure(failure.error(), failure.detail());

        var usedLeases = new LinkedHashSet<Long>();
        var quotaCheck = quotas.newCheck();
        var response = plan.forEach(change -> {
            var kv = change.getKv();
            usedLeases.add(kv.getLease());
            if (change.getType() == Event.EventType.DELETE) quotaCheck.delete(kv.getKey());
            else quotaCheck.put(kv.getKey(), kv.getValue().size());
        });
        usedLeases.remove(0L);
        for (long lease : usedLeases) {
            var denial = checks.checkLeaseWrite(lease);
            if (denial != null) return CommandResult.failure(denial);
        }
        // An undo that only deletes is a way out of NOSPACE, like any other delete.
        if (response.getCreated() + response.getUpdated() > 0 && alarms.any(AlarmType.NOSPACE))
            return CommandResult.failure(EtcdError.NO_SPACE);
        var exceeded = quotaCheck.failure();
        if (exceeded != null) return exceeded;

        var txn = store.write();
        if (response.getCreated() + response.getUpdated() + response.getDeleted() > 0)
            plan.forEach(change -> write(txn, change));
        var events = KvExecutor.commit(txn);
        return CommandResult.success(
                response.setHeader(headers.at(store.revision())).build(), events);
    }

    private void write(WriteTxn txn, Event change) {
        var kv = change.getKv();
        if (change.getType() == Event.EventType.DELETE) {
            txn.delete(KeyRange.of(kv.getKey(), ByteString.EMPTY), leases::detach);
        } else {
            txn.put(kv.getKey(), kv.getValue(), kv.getLease());
            leases.attach(kv.getKey(), kv.getLease());
        }
    }
}

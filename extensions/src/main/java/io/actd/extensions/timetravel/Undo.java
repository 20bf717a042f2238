package io.actd.extensions.timetravel;

import com.google.protobuf.ByteString;
import io.actd.persistence.mvcc.WriteTxn;
import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.persistence.mvcc.read.ReadCompactedException;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Feature;
import io.actd.protocol.RequestException;
import io.actd.protocol.api.AlarmType;
import io.actd.protocol.extension.UndoRequest;
import io.actd.protocol.extension.UndoResponse;
import io.actd.protocol.mvcc.Event;
import io.actd.statemachine.lease.LeaseTable;
import io.actd.statemachine.operation.Command;
import io.actd.statemachine.operation.Command.Writes;
import io.actd.statemachine.operation.Operation.RequestLimits;
import io.actd.statemachine.operation.Permissions;
import io.actd.statemachine.operation.State;
import java.util.LinkedHashSet;

/**
 * Atomically restores a range to its content at a revision. It passes over its {@link UndoPlan} twice, to check and to
 * write, so that its values are never all in memory.
 */
public record Undo(UndoRequest request) implements Command {
    /** A restored key is still in the index, which only adds a revision to it. It may also rejoin a lease. */
    private static final long RESTORED_KEY_HEAP_BYTES = 150;

    /**
     * Returns the policy of a bulk write that first waits for the read index. Its cost is taken from a state that has
     * all revisions which the client knows. NOSPACE blocks it only if it puts a key.
     */
    @Override
    public Policy policy() {
        return Policy.write(Priority.BULK, Kind.WRITE, Feature.EXTENSIONS, BlockedBy.CORRUPT, Idempotence.DEDUPLICATED)
                .with(Consistency.LINEARIZABLE);
    }

    @Override
    public void validate(RequestLimits limits) {
        EtcdError.KEY_NOT_PROVIDED.throwIf(request.getKey().isEmpty());
    }

    /**
     * Requires the permissions to read and write the whole range. The leases of the restored keys are checked when it
     * is evaluated.
     */
    @Override
    public void authorize(Permissions caller, State state) {
        var range = KeyRange.of(request.getKey(), request.getRangeEnd());
        caller.requireWrite(range);
        caller.requireRead(range);
    }

    /**
     * Rejects an undo of a {@link ProtectedKey}. Unlike {@link #cost}, this also keeps a request with an ID out of the
     * log. The result holds until the undo is applied, because any change to its range makes it fail.
     */
    @Override
    public void requireBoundedWork(State state, Permissions caller) {
        var plan = new UndoPlan(request, state, state.store().revision());
        try {
            plan.check();
        } catch (RequestException e) {
            if (e.error() == EtcdError.FUTURE_REVISION) throw e;
            return; // It fails later for the same reason, or it is a retry that gets its first result.
        }
        try {
            plan.requireUnprotected(caller);
        } catch (ReadCompactedException e) {
            EtcdError.COMPACTED.throwIf(request.getToRevision() < state.store().compactedRevision());
            throw e;
        }
    }

    /**
     * Estimates the space and the heap that the restored keys need. Rejects an undo that cannot succeed, which keeps it
     * out of the log unless it has a request ID.
     */
    @Override
    public Cost cost(State state) {
        var extent = new UndoPlan(request, state, state.store().revision()).check();
        return Cost.ofState(
                Cost.PUT_OVERHEAD_BYTES * extent.oldKeys() + extent.oldBytes(),
                RESTORED_KEY_HEAP_BYTES * extent.oldKeys() + 2 * extent.oldKeyBytes());
    }

    @Override
    public UndoResponse emptyResponse() {
        return UndoResponse.getDefaultInstance();
    }

    @Override
    public Effect evaluate(State state, Permissions caller) {
        var plan = new UndoPlan(request, state, state.store().revision());
        plan.check();
        var usedLeases = new LinkedHashSet<Long>();
        var response = plan.forEach(change -> {
            var kv = change.getKv();
            if (kv.getLease() != 0) usedLeases.add(kv.getLease());
        });
        usedLeases.forEach(caller::requireLeaseWrite);
        long puts = response.getCreated() + response.getUpdated();
        // An undo that only deletes is a way out of NOSPACE, like any other delete.
        EtcdError.NO_SPACE.throwIf(puts > 0 && state.hasAlarm(AlarmType.NOSPACE));
        return Effect.writing(new Writes.Events(plan::forEach), () -> {
            var txn = state.store().write();
            if (puts + response.getDeleted() > 0) plan.forEach(change -> write(change, txn, LeaseTable.of(state)));
            var events = txn.commitWithEvents();
            return new Result(response.setHeader(state.header()).build(), null, events);
        });
    }

    @Override
    public boolean readsRecords(State state) {
        return true;
    }

    private static void write(Event change, WriteTxn txn, LeaseTable leases) {
        var kv = change.getKv();
        if (change.getType() == Event.EventType.DELETE) txn.delete(KeyRange.of(kv.getKey(), ByteString.EMPTY));
        else txn.put(kv.getKey(), kv.getValue(), kv.getLease());
        leases.attach(kv.getKey(), kv.getLease());
    }
}

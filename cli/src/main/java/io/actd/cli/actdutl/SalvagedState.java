package io.actd.cli.actdutl;

import static io.actd.extensions.api.restore.DataDirBuilder.ENVIRONMENT;

import com.google.common.collect.Iterables;
import com.google.protobuf.ByteString;
import io.actd.extensions.api.restore.OfflineState;
import io.actd.extensions.api.tool.ProgressBar;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.buffer.BufferedBackend;
import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.persistence.mvcc.index.KeySlice;
import io.actd.persistence.mvcc.revision.RevisionEvents;
import io.actd.protocol.api.Compare;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.RequestOp;
import io.actd.protocol.api.TxnRequest;
import io.actd.protocol.mvcc.KeyValue;
import io.actd.raft.Entry;
import io.actd.raft.Payload;
import io.actd.statemachine.CommandPayload;
import io.actd.statemachine.StateMachine;
import io.actd.statemachine.StateView;
import io.actd.statemachine.lease.LeaseTable;
import io.actd.statemachine.restore.StoreBuilder;
import java.io.IOException;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Applies the entries of a WAL to a store with lost values, and tracks the keys for which that may give another result
 * than on the member.
 *
 * <p>An entry whose outcome depends on a lost value is skipped. From then on the revisions may differ from the
 * member's, so the keys of every later conditional write are <i>uncertain</i> too. An unconditional put makes a key
 * certain again.
 */
final class SalvagedState {
    private final BufferedBackend backend;
    private final StateMachine machine;
    private final StateView state;
    private final RevisionCopier revisions;
    private final Set<ByteString> uncertain = new TreeSet<>(ByteString.unsignedLexicographicalComparator());
    private boolean diverged;

    /** @param store has what {@code revisions} has copied, and is closed by the caller */
    SalvagedState(StoreBuilder store, RevisionCopier revisions) {
        store.finish(); // writes the applied index
        this.backend = new BufferedBackend(store.flush(), ENVIRONMENT.failpoints());
        this.machine = OfflineState.open(backend);
        this.state = machine.view();
        this.revisions = revisions;
        this.diverged = revisions.unnamedRevision() > 0;
    }

    StateView state() {
        return state;
    }

    /** Applies an entry, unless it is applied already. The entries before it may be missing. */
    void apply(Entry entry) {
        if (entry.index() <= state.appliedIndex()) return;
        diverged |= entry.index() > state.appliedIndex() + 1;
        while (entry.index() > state.appliedIndex() + 1) applyNoOp(entry.term());

        var command = commandOf(entry);
        boolean skipped = revisions.hasMarkers() && needsLostValue(command);
        diverged |= skipped;
        if (diverged && (command.hasUndo() || command.hasTxn())) addUncertain(command);
        if (skipped) {
            applyNoOp(entry.term());
            return;
        }
        updateUncertain(command, machine.apply(entry).events());
        flushIfFull();
    }

    /** Notes which keys an applied command has made uncertain, or certain again. */
    private void updateUncertain(InternalRaftRequest command, @Nullable RevisionEvents written) {
        if (diverged && command.getPutOptions().getSequential() && written != null) {
            written.events().forEach(event -> uncertain.add(event.getKv().getKey()));
        } else if (diverged && written == null && command.hasPut()) {
            addUncertain(command); // its lease may be lost
        } else if (command.hasPut() && !command.getPut().getIgnoreValue()) {
            uncertain.remove(command.getPut().getKey());
        }
    }

    /** Notes the keys of an entry that the store may or may not have applied. */
    void compare(Entry entry) {
        var command = commandOf(entry);
        var stored = command.hasPut() ? state.store().get(command.getPut().getKey()) : null;
        if (stored != null && stored.getValue().equals(command.getPut().getValue())) uncertain.remove(stored.getKey());
        else addUncertain(command);
    }

    private static InternalRaftRequest commandOf(Entry entry) {
        return entry.type() == Entry.Type.NORMAL
                ? CommandPayload.decode(entry.payload())
                : InternalRaftRequest.getDefaultInstance();
    }

    private void applyNoOp(long term) {
        machine.apply(new Entry(term, state.appliedIndex() + 1, Entry.Type.NORMAL, Payload.EMPTY));
    }

    private boolean needsLostValue(InternalRaftRequest command) {
        if (!command.hasUndo()) return comparesLostValue(command.getTxn());
        var undo = command.getUndo();
        return hasLostValue(undo.getKey(), undo.getRangeEnd(), undo.getToRevision())
                || hasLostValue(undo.getKey(), undo.getRangeEnd(), state.appliedRevision());
    }

    private boolean hasLostValue(ByteString key, ByteString end, long revision) {
        for (var keys = keys(key, end); keys.next(); ) {
            var kv = state.store().getAt(ByteString.copyFrom(keys.key()), revision);
            if (kv != null && revisions.isLost(kv)) return true;
        }
        return false;
    }

    private boolean comparesLostValue(TxnRequest txn) {
        for (var compare : txn.getCompareList()) {
            if (compare.getTarget() == Compare.CompareTarget.VALUE
                    && hasLostValue(compare.getKey(), compare.getRangeEnd(), state.appliedRevision())) {
                return true;
            }
        }
        return Iterables.any(bothBranches(txn), op -> comparesLostValue(op.getRequestTxn()));
    }

    private void addUncertain(InternalRaftRequest command) {
        var op = RequestOp.newBuilder();
        if (command.hasPut()) op.setRequestPut(command.getPut());
        if (command.hasDeleteRange()) op.setRequestDeleteRange(command.getDeleteRange());
        if (command.hasTxn()) op.setRequestTxn(command.getTxn());
        addUncertain(op.build());
        if (!command.hasUndo()) return;
        for (var keys = keys(command.getUndo().getKey(), command.getUndo().getRangeEnd()); keys.next(); ) {
            uncertain.add(ByteString.copyFrom(keys.key()));
        }
    }

    private void addUncertain(RequestOp op) {
        if (op.hasRequestPut()) uncertain.add(op.getRequestPut().getKey());
        for (var nested : bothBranches(op.getRequestTxn())) addUncertain(nested);
        if (!op.hasRequestDeleteRange()) return;
        var delete = op.getRequestDeleteRange();
        for (var keys = keys(delete.getKey(), delete.getRangeEnd()); keys.next(); ) {
            if (keys.history().isLive()) uncertain.add(ByteString.copyFrom(keys.key()));
        }
    }

    private static Iterable<RequestOp> bothBranches(TxnRequest txn) {
        return Iterables.concat(txn.getSuccessList(), txn.getFailureList());
    }

    private KeySlice.Cursor keys(ByteString key, ByteString end) {
        return state.store().index().keys(KeyRange.of(key, end)).ascending();
    }

    /**
     * Deletes the keys whose current value is lost, reports them and the uncertain ones, and flushes the store in at
     * least this term.
     */
    void finish(long term, Salvager.Report report) throws IOException {
        applyNoOp(Math.max(1, Math.max(term, state.appliedTerm())));
        OfflineState.flush(machine);
        var store = state.store();
        var leases = LeaseTable.of(state.current());
        try (var records = backend.stored().scan(Bucket.KEY, new byte[0], null);
                var progress =
                        new ProgressBar("checking the keys", store.space().sizeInUseBytes())) {
            while (records.next()) {
                progress.add(records.value().length);
                var kv = KeyValue.parseFrom(records.value());
                boolean lacksLease = kv.getLease() != 0 && !leases.exists(kv.getLease());
                if (!lacksLease && !revisions.isLost(kv)) continue;
                if (store.index().modRevisionAt(kv.getKey(), store.revision()) != kv.getModRevision()) continue;
                if (revisions.isLost(kv)) {
                    var txn = store.write();
                    txn.delete(KeyRange.of(kv.getKey(), ByteString.EMPTY));
                    txn.commit();
                    uncertain.remove(kv.getKey());
                    report.onLost(kv.getKey());
                } else {
                    leases.grant(kv.getLease(), Salvager.NEW_LEASE_SECONDS, 0); // or a lock would be held forever
                }
                applyNoOp(state.appliedTerm()); // advances the applied revision
                flushIfFull();
            }
        }
        OfflineState.flush(machine);
        uncertain.forEach(report::onUncertain);
    }

    private void flushIfFull() {
        if (backend.bufferedBytes() > OfflineState.FLUSH_BYTES) OfflineState.flush(machine);
    }
}

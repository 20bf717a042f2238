package io.actd.statemachine;

import io.actd.persistence.backend.BackendClosedException;
import io.actd.persistence.mvcc.MvccStore;
import io.actd.persistence.mvcc.read.ReadCompactedException;
import io.actd.protocol.ExtensionApi;
import io.actd.raft.Membership;
import io.actd.statemachine.StateExtension.Table;
import io.actd.statemachine.alarm.AlarmTable;
import io.actd.statemachine.alarm.ExemptUsage;
import io.actd.statemachine.auth.AuthState;
import io.actd.statemachine.cluster.ClusterTable;
import io.actd.statemachine.lease.LeaseTable;
import io.actd.statemachine.operation.State;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;

/**
 * The state of a {@link StateMachine}, as everyone but its writer sees it. Thread-safe, and still valid after a
 * snapshot is installed.
 *
 * <p>{@link #read} serves queries, {@link #proposals} prepares commands for the log, and {@link #maintenance} works on
 * the store as a whole.
 */
@ExtensionApi
public final class StateView {
    /** Installing a snapshot replaces it. */
    volatile AppliedState current;

    /** When the writer began the entry that it is applying; 0 between entries. */
    final AtomicLong applyingSinceNanos = new AtomicLong();

    final OpenReaders readers = new OpenReaders();
    private final StateMachine.Options options;

    StateView(AppliedState initial, StateMachine.Options options) {
        this.current = initial;
        this.options = options;
    }

    /** Returns the current state. Do not keep it, and use {@link #read} for anything that reads records. */
    public State current() {
        return current;
    }

    /**
     * Runs a read, and runs it again if a compaction or an installed snapshot has invalidated it.
     *
     * @throws io.actd.persistence.backend.BackendClosedException if the member has closed its store
     */
    public <T> T read(Function<State, T> read) {
        return readTables(read);
    }

    <T> T readTables(Function<? super AppliedState, T> read) {
        while (true) {
            var used = current;
            long compacted = used.store.compactedRevision();
            try {
                return read.apply(used);
            } catch (BackendClosedException e) {
                if (used == current) throw e;
            } catch (ReadCompactedException e) {
                if (used.store.compactedRevision() == compacted) {
                    throw new IllegalStateException("a record is missing", e);
                }
            }
        }
    }

    /**
     * Returns the index of the last applied entry of any type, or 0 if there is none (consistent_index, spec FM-68).
     * Monotonic.
     */
    public long appliedIndex() {
        return current.consistentIndex.index();
    }

    /** Returns the term of the entry at {@link #appliedIndex}. */
    public long appliedTerm() {
        return current.consistentIndex.term();
    }

    /** Returns the store's revision, but advances only after {@link #appliedIndex} does. */
    public long appliedRevision() {
        return current.appliedRevision;
    }

    /** Returns how long the writer has been applying its current entry, in nanoseconds; 0 if it is applying none. */
    public long applyingNanos() {
        long since = applyingSinceNanos.get();
        return since == 0 ? 0 : Math.max(0, current.clock().nanoTime() - since);
    }

    /**
     * Returns whether this store is known to be corrupt. It must not be read or applied to until a newer one is
     * installed.
     */
    public boolean isCorrupt() {
        return store().damage().corruption() != null;
    }

    /** Returns the current store. A caller that keeps it may find its backend closed after a snapshot is installed. */
    public MvccStore store() {
        return current.store;
    }

    /** Returns the leases of the current store. Do not keep the result. */
    public LeaseTable leases() {
        return current.leases;
    }

    /** Returns whether a table {@linkplain Table#keepsAlive keeps this lease alive}. */
    public boolean keepsAlive(long leaseId) {
        var lease = leases().find(leaseId);
        return lease != null && current.extensionTables.stream().anyMatch(table -> table.keepsAlive(lease));
    }

    /** Returns the members of the current store. Do not keep the result. */
    public ClusterTable members() {
        return current.cluster;
    }

    /** Returns the membership as of {@link #appliedIndex}. */
    public Membership membership() {
        return current.cluster.membership();
    }

    /** Returns the alarms of the current store. Do not keep the result. */
    public AlarmTable alarms() {
        return current.alarms;
    }

    /** Returns what exempt commands have added to the current store while it was full. Do not keep the result. */
    public ExemptUsage exemptUsage() {
        return current.exemptUsage;
    }

    /** Returns the current users, roles and permissions. */
    public AuthState auth() {
        return current.auth.current();
    }

    /** Returns the options with which the state machine was opened. */
    public StateMachine.Options options() {
        return options;
    }

    /** Returns the operations for hashing, copying, measuring and defragmenting the store. */
    public StoreMaintenance maintenance() {
        return new StoreMaintenance(this);
    }

    /** Returns what a member does with a command before it proposes it. */
    public Proposals proposals() {
        return new Proposals(this);
    }
}

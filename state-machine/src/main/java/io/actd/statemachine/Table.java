package io.actd.statemachine;

import io.actd.protocol.ExtensionApi;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.statemachine.lease.LeaseTable;
import io.actd.statemachine.operation.State;

/**
 * The replicated state of a {@link StateExtension} in one store. Only the writer thread modifies a table, while it
 * applies an entry. Any thread may read it.
 *
 * <p>A table stores a change by putting a record into its bucket of the {@code BufferedBackend}. The next flush writes
 * the records of all tables and the applied index atomically, so a table needs no recovery of its own.
 *
 * <p>No memory budget counts the heap of a table, so a table must limit itself to a few megabytes.
 */
@ExtensionApi
public interface Table {
    /** Observes each command after it was applied or rejected. What it changes must depend only on the log. */
    default void onApplied(State state, InternalRaftRequest entry) {}

    /** Puts the records that the table has held back, for example because they change with every command. */
    default void beforeFlush() {}

    /** Returns whether the leader must renew this lease when its TTL has passed, instead of revoking it. */
    default boolean keepsAlive(LeaseTable.LeaseInfo lease) {
        return false;
    }
}

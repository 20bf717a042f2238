package io.actd.simulation.check;

/** An event that occurs in a simulation as a result of faults and requests. A scenario names the events that it must cause. */
public enum CoverageEvent {
    /** The leader changed. */
    LEADER_CHANGED,
    /** Entries of a log were replaced by the leader's (§5.3). */
    ENTRIES_REPLACED,
    /** A store sent by the leader replaced a log (§7). */
    SNAPSHOT_INSTALLED,
    /** A write of unknown outcome: its answer was lost. */
    RESPONSE_LOST,
    /** A linearizable read was answered. */
    READ_SERVED,
    /** A read from the asked member's own state was answered. */
    SERIALIZABLE_READ_SERVED,
    /** A transaction was refused. */
    TXN_REJECTED,
    /** A requested compaction was done. */
    COMPACTED,
    /** Compaction to a revision that deletes a key. */
    COMPACTED_AT_TOMBSTONE,
    /** A watch was resumed after its connection had broken. */
    WATCH_RESUMED,
    /** A watch began at a future revision. */
    WATCH_STARTED_IN_FUTURE,
    /** A watch received changes from before its creation. */
    WATCH_READ_HISTORY,
    /** A watch was cancelled because changes that it had not yet received were compacted. */
    WATCH_COMPACTED,
    /** A watch received a progress notification. */
    PROGRESS_NOTIFIED,
    /** A lease was renewed. */
    LEASE_RENEWED,
    /** A lease ended by itself. */
    LEASE_EXPIRED,
    /** A lease was revoked by its holder. */
    LEASE_REVOKED
}

package io.actd.simulation.check;

/** A situation that faults and requests can cause in a simulation. A scenario lists the events that it must cause. */
public enum CoverageEvent {
    /** The leader changed. */
    LEADER_CHANGED,
    /** A follower's conflicting entries were replaced by the leader's (§5.3). */
    ENTRIES_REPLACED,
    /** A snapshot from the leader replaced a follower's log (§7). */
    SNAPSHOT_INSTALLED,
    /** A member applied an entry that it had not begun to write to its WAL. */
    APPLIED_AHEAD_OF_WAL,
    /** A member loaded its key index from a checkpoint. */
    STARTED_FROM_CHECKPOINT,
    /** A store was damaged before that of another member had healed. */
    SEVERAL_STORES_DAMAGED,
    /** At least half of the members had damage that can keep a store from loading. */
    MAJORITY_OF_STORES_DAMAGED,
    /** A member replaced damaged records with the copies of a peer. */
    RECORDS_REPAIRED,
    /** An entry could not be applied at once, because it needed a damaged record. */
    APPLIER_AWAITED_REPAIR,
    /** A snapshot replaced a corrupt store. */
    STORE_REPLACED,
    /** A snapshot transfer was completed in the store of an interrupted one. */
    TRANSFER_RESUMED,
    /** A resumed transfer was rejected, because the store of the interrupted one was damaged or did not fit. */
    RESUMED_TRANSFER_REJECTED,
    /** A write has an unknown outcome, because its response was lost. */
    RESPONSE_LOST,
    /** A linearizable read succeeded. */
    READ_SERVED,
    /** A serializable read succeeded. */
    SERIALIZABLE_READ_SERVED,
    /** A streamed range succeeded. */
    RANGE_STREAMED,
    /** A member rejected a call with {@code too many requests}. */
    CALL_SHED,
    /** Calls waited in a member's scheduler during a flood. */
    CALL_QUEUED,
    /** A client vanished while calls waited in the scheduler. */
    QUEUED_CLIENT_VANISHED,
    /** A write with a request ID succeeded a second time. */
    WRITE_DEDUPLICATED,
    /** A put with a TTL succeeded. */
    PUT_WITH_TTL,
    /** An undo changed keys. */
    UNDONE,
    /** A quota rejected a write. */
    QUOTA_EXCEEDED,
    /** A client read the usage of a quota. */
    USAGE_READ,
    /** A client held a lock for which another one waited. */
    LOCK_CONTENDED,
    /** A client acquired a lock after it had given up a call with the same lease. */
    LOCK_REPEATED,
    /** A member learned that the caller of a pending write had gone. */
    WRITE_ABANDONED,
    /** A client disarmed an alarm. */
    ALARM_DISARMED,
    /** A transaction was rejected. */
    TXN_REJECTED,
    /** A compaction request succeeded. */
    COMPACTED,
    /** The store was compacted to a revision that deletes a key. */
    COMPACTED_AT_TOMBSTONE,
    /** A watch was resumed after its connection had broken. */
    WATCH_RESUMED,
    /** A watch started at a future revision. */
    WATCH_STARTED_IN_FUTURE,
    /** A watch received events from before its creation. */
    WATCH_READ_HISTORY,
    /** A watch was cancelled because events that it had not yet received were compacted. */
    WATCH_COMPACTED,
    /** A watch received a progress notification. */
    PROGRESS_NOTIFIED,
    /** A lease was renewed. */
    LEASE_RENEWED,
    /** A lease expired. */
    LEASE_EXPIRED,
    /** A lease was revoked by its client. */
    LEASE_REVOKED,
    /** A process joined a managed cluster. */
    REPLICA_JOINED,
    /** The leader gave a replica a vote. */
    REPLICA_PROMOTED,
    /** The leader made a voter a replica. */
    VOTER_DEMOTED,
    /** The leader removed a replica. */
    REPLICA_REMOVED
}

package io.actd.actors.api;

/** Why a leader hands its leadership to another member. */
public enum TransferReason {
    /** A client has called MoveLeader. */
    REQUESTED,
    /** The leader is shutting down. */
    SHUTDOWN,
    /** A policy for the placement of members prefers another leader. */
    PLACEMENT,
    /** The leader's disk does not complete a write. */
    STALLED_DISK,
    /** The leader's disk is nearly full. */
    FULL_DISK,
    /** The leader's store is corrupt. */
    CORRUPT_STORE,
    /** The leader does not hear from a majority. */
    LOST_QUORUM
}

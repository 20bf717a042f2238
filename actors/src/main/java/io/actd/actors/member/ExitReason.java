package io.actd.actors.member;

/** Why a running member exited. */
public enum ExitReason {
    /** It was asked to stop, or its actor system terminated. */
    STOPPED,
    /** It was permanently removed from the cluster; its data is obsolete (spec OP-58). */
    REMOVED,
    /** An essential component failed. */
    FAILED
}

package io.actd.actors.member;

/** The reason why a running member ended. */
public enum ExitReason {
    /** It was asked to stop, or its actor system ended. */
    STOPPED,
    /** The cluster removed it, for ever; its data is of no more use (spec OP-58). */
    REMOVED,
    /** It can not go on, because an essential part has failed. */
    FAILED
}

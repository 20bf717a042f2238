package io.actd.node.server;

/** Why a member stops without being asked to. */
public enum NodeExit {
    /** The member was removed from the cluster and must not be restarted (spec OP-58). */
    REMOVED,
    /** An essential component failed. The process supervisor should restart the member, which recovers from its WAL. */
    FAILED
}

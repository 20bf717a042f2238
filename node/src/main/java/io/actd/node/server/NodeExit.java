package io.actd.node.server;

/** Why a member stops without being asked to, and the resulting exit status. */
public enum NodeExit {
    /** The member was removed from the cluster and must not be restarted (spec OP-58). */
    REMOVED(0),
    /** An essential component failed. The process supervisor should restart the member, which recovers from its WAL. */
    FAILED(1);

    private final int status;

    NodeExit(int status) {
        this.status = status;
    }

    public int status() {
        return status;
    }
}

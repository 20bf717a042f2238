package io.actd.node.server;

/** Why a member ends by itself, and the exit status of its process. The next start goes on from its log. */
public enum NodeExit {
    /** The cluster removed this member: nothing to start again (spec OP-58). */
    REMOVED(0),
    /** A part that the member needs has failed: the supervisor of the process must start it again. */
    FAILED(1);

    private final int status;

    NodeExit(int status) {
        this.status = status;
    }

    /** The exit status of the process. */
    public int status() {
        return status;
    }
}

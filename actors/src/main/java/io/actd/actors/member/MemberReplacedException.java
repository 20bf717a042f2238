package io.actd.actors.member;

import io.actd.raft.LogRollbackException;

/** The cluster took this member's disk for lost and gave its place to another disk. */
public final class MemberReplacedException extends LogRollbackException {
    private static final long serialVersionUID = 1L;

    public MemberReplacedException() {
        super("another disk has taken the place of this one in the cluster");
    }
}

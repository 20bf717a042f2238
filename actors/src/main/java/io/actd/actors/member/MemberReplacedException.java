package io.actd.actors.member;

import io.actd.raft.LogRollbackException;

/** The cluster considered this member's disk lost, and registered another disk for it. */
public final class MemberReplacedException extends LogRollbackException {
    public MemberReplacedException() {
        super("the cluster has replaced this member's disk with another one");
    }
}

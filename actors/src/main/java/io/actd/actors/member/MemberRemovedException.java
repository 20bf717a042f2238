package io.actd.actors.member;

/** The cluster has removed this member, which therefore exits (spec OP-58). */
public final class MemberRemovedException extends RuntimeException {
    /** Creates the exception with etcd's error text. */
    public MemberRemovedException() {
        super("the member has been permanently removed from the cluster");
    }
}

package io.actd.actors.member;

/** The cluster removed this member before it could serve clients (spec OP-58). */
public final class MemberRemovedException extends RuntimeException {
    /** Uses etcd's error text. */
    public MemberRemovedException() {
        super("the member has been permanently removed from the cluster");
    }
}

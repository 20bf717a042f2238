package io.actd.actors.api;

import io.actd.protocol.api.ResponseHeader;

/** The ids of this member, and its Raft status. Thread-safe. */
public interface StatusApi {
    long memberId();

    long clusterId();

    RaftStatus status();

    /** Returns a response header with the given revision and this member's ids and term (spec H-1). */
    ResponseHeader header(long revision);
}

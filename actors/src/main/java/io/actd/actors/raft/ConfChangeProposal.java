package io.actd.actors.raft;

import io.actd.actors.api.MemberChange;
import io.actd.raft.Payload;
import org.jspecify.annotations.Nullable;

/**
 * A proposed membership change.
 *
 * @param change null if a peer forwarded it, which then responds to the client itself
 * @param requestId the id of the local request, which waits in {@code PendingResponses}; 0 if the change was forwarded
 */
@SuppressWarnings("ArrayRecordComponent") // never compared
record ConfChangeProposal(@Nullable MemberChange change, long requestId, byte[] bytes, long receivedNanos)
        implements Payload {}

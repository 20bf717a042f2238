package io.actd.actors.role;

import io.actd.actors.api.MemberChange;
import io.actd.raft.Payload;
import org.jspecify.annotations.Nullable;

/** A membership change on its way into the log, from a client of this member or passed on by another member. */
final class ConfChangeProposal implements Payload {
    private final @Nullable MemberChange change;
    private final long requestId;
    private final byte[] bytes;
    private final long receivedNanos;

    private ConfChangeProposal(@Nullable MemberChange change, long requestId, byte[] bytes, long receivedNanos) {
        this.change = change;
        this.requestId = requestId;
        this.bytes = bytes;
        this.receivedNanos = receivedNanos;
    }

    /** A change from this member; its reply goes through {@code PendingResponses}. */
    static ConfChangeProposal local(RaftNode.ChangeMembers request, long nowNanos) {
        byte[] entry = request.change().toEntryData(request.requestId());
        return new ConfChangeProposal(request.change(), request.requestId(), entry, nowNanos);
    }

    /** A change passed on by another member, which answers the client. */
    static ConfChangeProposal forwarded(Payload entry, long nowNanos) {
        return new ConfChangeProposal(null, 0, entry.bytes(), nowNanos);
    }

    @Override
    public byte[] bytes() {
        return bytes;
    }

    /** Null if another member passed it on. */
    @Nullable
    MemberChange change() {
        return change;
    }

    /** Id of the request to answer here, 0 if there is none. */
    long requestId() {
        return requestId;
    }

    long receivedNanos() {
        return receivedNanos;
    }
}

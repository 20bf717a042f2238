package io.actd.actors.role;

import io.actd.actors.api.MemberChange;
import io.actd.raft.Payload;
import org.jspecify.annotations.Nullable;

/** A proposed membership change, from a local client or forwarded by a peer. */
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

    /** A change from a local client, whose request waits in {@code PendingResponses}. */
    static ConfChangeProposal local(RaftNode.ChangeMembers request, long nowNanos) {
        byte[] entry = request.change().toEntryData(request.requestId());
        return new ConfChangeProposal(request.change(), request.requestId(), entry, nowNanos);
    }

    /** A change forwarded by a peer, which responds to the client itself. */
    static ConfChangeProposal forwarded(Payload entry, long nowNanos) {
        return new ConfChangeProposal(null, 0, entry.bytes(), nowNanos);
    }

    @Override
    public byte[] bytes() {
        return bytes;
    }

    /** Null if the change was forwarded. */
    @Nullable
    MemberChange change() {
        return change;
    }

    /** Id of the local request, 0 if the change was forwarded. */
    long requestId() {
        return requestId;
    }

    long receivedNanos() {
        return receivedNanos;
    }
}

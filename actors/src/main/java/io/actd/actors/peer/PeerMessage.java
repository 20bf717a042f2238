package io.actd.actors.peer;

import com.google.protobuf.ByteString;
import io.actd.protocol.EtcdError;
import io.actd.protocol.ServerVersion;
import io.actd.raft.Message;
import io.actd.raft.Payload;
import io.actd.raft.SnapshotMetadata;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A message between members. Immutable; {@code from} and {@code to} are member ids. */
public sealed interface PeerMessage {
    /** Sender. */
    long from();

    /** Receiver. */
    long to();

    /** A message of the Raft rules. */
    record Raft(Message message) implements PeerMessage {
        @Override
        public long from() {
            return message.from();
        }

        @Override
        public long to() {
            return message.to();
        }
    }

    /** Proposals that were passed on to the leader before and seem lost. The leader must not take them twice. */
    record RepeatedProposal(Message.ForwardedProposal proposal) implements PeerMessage {
        /** True if the payloads fit into one message. Only then do they arrive all together or not at all. */
        public static boolean fitsOneMessage(List<Payload> payloads) {
            long bytes = 0;
            for (var payload : payloads) bytes += payload.bytes().length + Integer.BYTES;
            return payloads.size() == 1 || bytes <= MAX_FORWARDED_BYTES;
        }

        @Override
        public long from() {
            return proposal.from();
        }

        @Override
        public long to() {
            return proposal.to();
        }
    }

    /**
     * One slice of a copy of the store, on the Pipeline channel.
     *
     * @param transferId id of this copy, chosen by the sender
     * @param mark applied index, term and membership of the copy
     * @param seq position of the slice, from 0
     * @param last no slice follows
     * @param bytes at most {@link #MAX_CHUNK_BYTES}
     */
    record SnapshotChunk(
            long from, long to, long transferId, SnapshotMetadata mark, long seq, boolean last, ByteString bytes)
            implements PeerMessage {
        public SnapshotChunk {
            if (bytes.size() > MAX_CHUNK_BYTES) throw new IllegalArgumentException("chunk of " + bytes.size());
        }
    }

    /**
     * A command must not be longer than this. A longer command fits into no message, and a leader with such a command
     * in its log would try to send it for ever.
     */
    int MAX_COMMAND_BYTES = 255 << 20;

    /** A longer batch of forwarded proposals is sent as several messages. A single proposal may be longer. */
    int MAX_FORWARDED_BYTES = 1 << 20;

    /** A slice is never longer than this. */
    int MAX_CHUNK_BYTES = 1 << 20;

    /**
     * Tells the sender of a copy how much of it has arrived.
     *
     * @param nextSeq the slice that the receiver wants next
     * @param complete the copy arrived whole, was verified and is durable
     * @param failure why the transfer is over, empty while it is not
     */
    record SnapshotAck(long from, long to, long transferId, long nextSeq, boolean complete, String failure)
            implements PeerMessage {}

    /**
     * Tells that the sender is alive, to members that get no other message from it.
     *
     * @param version of the sender's server; null if the sender does not tell
     * @param peerUrls where the sender is reached; empty if it does not tell
     */
    record Alive(long from, long to, @Nullable ServerVersion version, List<String> peerUrls) implements PeerMessage {
        public Alive {
            peerUrls = List.copyOf(peerUrls);
        }
    }

    /** The sender stops in good order. This is its last message. */
    record Leaving(long from, long to) implements PeerMessage {}

    /**
     * The leader has no room for these commands, which the receiver passed on to it. They are in no log.
     *
     * @param term the term in which they were passed on
     */
    record ProposalsRejected(long from, long to, long term, List<Long> requestIds) implements PeerMessage {
        public ProposalsRejected {
            requestIds = List.copyOf(requestIds);
        }
    }

    /**
     * A request that only the leader can answer.
     *
     * @param requestId unique among the sender's, also across restarts
     * @param request encoded, see {@link LeaderRequestKind}
     */
    record LeaderRequest(long from, long to, long requestId, LeaderRequestKind kind, ByteString request)
            implements PeerMessage {}

    /** The kinds of {@link LeaderRequest}. */
    enum LeaderRequestKind {
        /** A {@code LeaseKeepAliveRequest}, answered with a {@code LeaseKeepAliveResponse}. */
        KEEP_ALIVE,
        /** A {@code LeaseTimeToLiveRequest}, answered with a {@code LeaseTimeToLiveResponse}. */
        TIME_TO_LIVE,
        /** A {@code MemberPromoteRequest}, answered with a {@code MemberListResponse}. */
        PROMOTE
    }

    /**
     * The leader's answer to a {@link LeaderRequest}.
     *
     * @param response encoded, empty if refused
     * @param error null if answered
     */
    record LeaderResponse(
            long from,
            long to,
            long requestId,
            ByteString response,
            @Nullable EtcdError error) implements PeerMessage {}

    /** Messages by which members find a corrupt store and replace it. */
    sealed interface CorruptionCheck extends PeerMessage {}

    /**
     * Asks for the hash of the receiver's store.
     *
     * @param revision the revision at which the hash is taken
     * @param compactedRevision of the sender's store, -1 if none: only stores compacted alike have the same hash
     * @param urgent the sender serves no clients until it has the answer
     */
    record HashRequest(long from, long to, long revision, long compactedRevision, boolean urgent)
            implements CorruptionCheck {}

    /**
     * Answers {@link HashRequest}.
     *
     * @param known false if the sender of this answer can not give the hash any more
     */
    record HashResponse(long from, long to, long revision, long compactedRevision, boolean known, int hash)
            implements CorruptionCheck {}

    /** A majority of the members agrees on the hash at that revision, but the receiver's hash differs. */
    record HashMismatch(long from, long to, long revision) implements CorruptionCheck {}

    /** The sender's store is corrupt: it needs the leader's store. */
    record SnapshotRequest(long from, long to) implements CorruptionCheck {}
}

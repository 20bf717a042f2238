package io.actd.actors.peer;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.actd.protocol.EtcdError;
import io.actd.protocol.peer.PeerProto;
import io.actd.protocol.peer.PeerProto.MemberReport;
import io.actd.raft.Message;
import io.actd.raft.Payload;
import io.actd.raft.SnapshotMetadata;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A message between members. Immutable. */
public sealed interface PeerMessage {
    long from();

    long to();

    /** Returns whether the message travels on the Pipeline channel, as all do that may be large. The Stream channel carries the others. */
    default boolean usesPipeline() {
        return switch (this) {
            case Raft(var message) ->
                message instanceof Message.AppendEntries || message instanceof Message.ForwardedProposal;
            case QueryResponse response -> response.body() instanceof MemberReport;
            default ->
                this instanceof RepeatedProposal || this instanceof SnapshotChunk || this instanceof RecordResponse;
        };
    }

    /** A message of the Raft core. */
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

    /**
     * Proposals that were forwarded to the leader before and appear to be lost. The leader must not append them twice.
     */
    record RepeatedProposal(Message.ForwardedProposal proposal) implements PeerMessage {
        /** Returns true if the payloads fit into one message. Only then are they delivered atomically. */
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
     * One chunk of a snapshot, sent on the Pipeline channel.
     *
     * @param transferId identifies the transfer; chosen by the sender
     * @param metadata applied index, term and membership of the snapshot
     * @param seq position of the chunk, from 0
     * @param last whether this is the final chunk
     * @param bytes at most {@link #MAX_CHUNK_BYTES}
     * @param totalBytes the approximate size of all keys and values in the snapshot; 0 if not reported
     */
    record SnapshotChunk(
            long from,
            long to,
            long transferId,
            SnapshotMetadata metadata,
            long seq,
            boolean last,
            ByteString bytes,
            long totalBytes)
            implements PeerMessage {
        /** Throws {@link IllegalArgumentException} if the data exceeds {@link #MAX_CHUNK_BYTES}. */
        public SnapshotChunk {
            if (bytes.size() > MAX_CHUNK_BYTES) throw new IllegalArgumentException("chunk of " + bytes.size());
        }
    }

    /**
     * Maximum size of a command. A larger one fits into no message, so a leader with it in its log would retry forever.
     */
    int MAX_COMMAND_BYTES = 255 << 20;

    /** A larger batch of forwarded proposals is split into several messages. A single proposal may be larger. */
    int MAX_FORWARDED_BYTES = 1 << 20;

    /** Maximum size of the data in a {@link SnapshotChunk}. */
    int MAX_CHUNK_BYTES = 1 << 20;

    /** Acknowledges snapshot chunks to their sender. */
    record SnapshotAck(long from, long to, PeerProto.SnapshotAck body) implements PeerMessage {}

    /** Signals that the sender is alive, to members that get no other messages from it. */
    record Alive(long from, long to, PeerProto.Alive body) implements PeerMessage {}

    /**
     * Asks the receiver about its local state; see {@link PeerQueries}.
     *
     * @param body an empty {@code StatusRequest}, which gets a {@code StatusResponse}, or a {@code HistoryPosition}, which gets a
     *     {@code MemberReport}
     */
    record Query(long from, long to, long id, com.google.protobuf.Message body) implements PeerMessage {}

    /**
     * The response to a {@link Query}.
     *
     * @param id the ID of the query
     */
    record QueryResponse(long from, long to, long id, com.google.protobuf.Message body) implements PeerMessage {}

    /** The sender is shutting down gracefully. This is its last message on the Stream. */
    record Leaving(long from, long to, PeerProto.Leaving body) implements PeerMessage {}

    /**
     * The leader is overloaded and rejected these commands, which the receiver forwarded. They are in no log.
     *
     * @param term the term in which they were forwarded
     */
    record ProposalsRejected(long from, long to, long term, List<Long> requestIds) implements PeerMessage {
        public ProposalsRejected {
            requestIds = List.copyOf(requestIds);
        }
    }

    /**
     * A request that only the leader can serve.
     *
     * @param requestId unique per sender, also across restarts
     * @param request a {@code LeaseKeepAliveRequest}, {@code LeaseTimeToLiveRequest} or {@code MoveLeaderRequest}, which
     *     get their usual responses, or a {@code MemberPromoteRequest}, which gets a {@code MemberListResponse}
     */
    record LeaderRequest(long from, long to, long requestId, MessageLite request) implements PeerMessage {}

    /**
     * The response to a {@link LeaderRequest}.
     *
     * @param response the encoded response; empty on failure
     * @param error null on success
     */
    record LeaderResponse(
            long from,
            long to,
            long requestId,
            ByteString response,
            @Nullable EtcdError error) implements PeerMessage {}

    /** Several requests and responses, which take only one place in the queue to a peer. */
    record LeaderBatch(long from, long to, List<LeaderRequest> requests, List<LeaderResponse> responses)
            implements PeerMessage {
        public LeaderBatch {
            requests = List.copyOf(requests);
            responses = List.copyOf(responses);
        }
    }

    /** Messages with which members detect a corrupt store. */
    sealed interface CorruptionCheck extends PeerMessage {}

    /**
     * Requests the hash of the receiver's store.
     *
     * @param revision the revision to hash at
     * @param compactedRevision the sender's compacted revision, or -1; only equally compacted stores have the same hash
     * @param urgent whether the sender serves no clients until it has the response
     */
    record HashRequest(long from, long to, long revision, long compactedRevision, boolean urgent)
            implements CorruptionCheck {}

    /**
     * The response to a {@link HashRequest}.
     *
     * @param body has no hash if the responder can no longer compute that hash
     */
    record HashResponse(long from, long to, PeerProto.HashResponse body) implements CorruptionCheck {}

    /** A majority of the members agrees on the hash at that revision, but the receiver's hash differs. */
    record HashMismatch(long from, long to, long revision) implements CorruptionCheck {}

    /** Asks for copies of records that are damaged on the sender. */
    record RecordRequest(long from, long to, PeerProto.RecordRequest body) implements PeerMessage {}

    /** The response to a {@link RecordRequest}, sent on the Pipeline channel. */
    record RecordResponse(long from, long to, PeerProto.RecordResponse body) implements PeerMessage {}
}

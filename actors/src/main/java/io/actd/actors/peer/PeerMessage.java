package io.actd.actors.peer;

import com.google.protobuf.ByteString;
import io.actd.protocol.peer.PeerProto.Envelope;
import io.actd.raft.Message;
import io.actd.raft.SnapshotMetadata;

/**
 * A message between members. One that contains values of the Raft core has a record of its own, because the core does
 * not use protobuf. All others are a {@link Protobuf}. Immutable.
 */
public sealed interface PeerMessage {
    /**
     * Maximum size of a command. A larger one fits into no message, so a leader with it in its log would retry forever.
     */
    int MAX_COMMAND_BYTES = 255 << 20;

    /** Maximum size of a batch of forwarded proposals, above which it is split. A single proposal may be larger. */
    int MAX_FORWARDED_BYTES = 1 << 20;

    /** Maximum size of the data in a {@link SnapshotChunk}. */
    int MAX_CHUNK_BYTES = 1 << 20;

    /** Returns the member ID of the sender. */
    long from();

    /** Returns the member ID of the receiver. */
    long to();

    /**
     * Returns whether the message travels on the Pipeline channel, as all do that may be large. The Stream channel
     * carries the others.
     */
    default boolean usesPipeline() {
        return switch (this) {
            case Raft(var message) ->
                message instanceof Message.AppendEntries || message instanceof Message.ForwardedProposal;
            case RepeatedProposal repeated -> true;
            case SnapshotChunk chunk -> true;
            case Protobuf(long from, long to, var envelope) ->
                envelope.hasReportResponse() || envelope.hasRecordResponse();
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
     *
     * @param batchId the request ID of the first command of the first attempt; 0 if that command is still the first
     */
    record RepeatedProposal(Message.ForwardedProposal proposal, long batchId) implements PeerMessage {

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
        /**
         * Creates a chunk.
         *
         * @throws IllegalArgumentException if the data exceeds {@link #MAX_CHUNK_BYTES}
         */
        public SnapshotChunk {
            if (bytes.size() > MAX_CHUNK_BYTES) throw new IllegalArgumentException("chunk of " + bytes.size());
        }
    }

    /** Any other message, as {@code peer.proto} defines it. */
    record Protobuf(long from, long to, Envelope envelope) implements PeerMessage {
        /** Builds the envelope. */
        public Protobuf(long from, long to, Envelope.Builder envelope) {
            this(from, to, envelope.build());
        }

        /** Returns a message with this envelope in the opposite direction. */
        public Protobuf reply(Envelope.Builder response) {
            return new Protobuf(to, from, response);
        }
    }
}

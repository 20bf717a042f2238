package io.actd.actors.peer;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnsafeByteOperations;
import io.actd.protocol.peer.PeerProto;
import io.actd.protocol.peer.PeerProto.Envelope;
import io.actd.raft.Entry;
import io.actd.raft.EntryId;
import io.actd.raft.Membership;
import io.actd.raft.Message;
import io.actd.raft.Payload;
import io.actd.raft.SnapshotMetadata;
import io.actd.raft.invariant.Invariant;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/** Converts between {@link PeerMessage} and the {@link Envelope} of {@code peer.proto}. */
public final class MessageCodec {
    private static final PeerProto.Empty EMPTY = PeerProto.Empty.getDefaultInstance();

    private static final int MIN_ALIASED_BYTES = 2 << 10;

    private MessageCodec() {}

    /**
     * Parses a frame. Commands still refer to its bytes, until {@link #decode} copies them.
     *
     * @throws InvalidProtocolBufferException if the frame is not an envelope
     */
    public static Envelope parse(ByteBuffer frame) throws InvalidProtocolBufferException {
        if (frame.remaining() >= MIN_ALIASED_BYTES) {
            var in = UnsafeByteOperations.unsafeWrap(frame).newCodedInput();
            in.enableAliasing(true);
            var envelope = Envelope.parser().parseFrom(in);
            if (envelope.hasAppendEntries() || envelope.hasForwardedProposal()) return envelope;
        }
        return Envelope.parseFrom(frame);
    }

    /** Returns the envelope of the message, which shares its payloads. */
    public static Envelope encode(PeerMessage message) {
        return switch (message) {
            case PeerMessage.Raft raft -> encode(raft.message());
            case PeerMessage.RepeatedProposal(var proposal, long batchId) ->
                Envelope.newBuilder()
                        .setTerm(proposal.term())
                        .setRepeatedProposal(encode(proposal).setBatchId(batchId))
                        .build();
            case PeerMessage.SnapshotChunk m ->
                Envelope.newBuilder()
                        .setSnapshotChunk(PeerProto.SnapshotChunk.newBuilder()
                                .setTransferId(m.transferId())
                                .setMetadata(encode(m.metadata()))
                                .setSeq(m.seq())
                                .setLast(m.last())
                                .setData(m.bytes())
                                .setTotalBytes(m.totalBytes()))
                        .build();
            case PeerMessage.Protobuf m -> m.envelope();
        };
    }

    private static Envelope encode(Message message) {
        var out = Envelope.newBuilder().setTerm(message.term());
        switch (message) {
            case Message.RequestVote m ->
                out.setRequestVote(PeerProto.RequestVote.newBuilder()
                        .setLast(encode(m.last()))
                        .setCommitted(encode(m.committed()))
                        .setPreVote(m.preVote())
                        .setLeadershipTransfer(m.leadershipTransfer()));
            case Message.RequestVoteResponse m ->
                out.setRequestVoteResponse(PeerProto.RequestVoteResponse.newBuilder()
                        .setPreVote(m.preVote())
                        .setGranted(m.granted())
                        .setCommitted(encode(m.committed())));
            case Message.AppendEntries m -> out.setAppendEntries(encode(m));
            case Message.AppendEntriesResponse m ->
                out.setAppendEntriesResponse(PeerProto.AppendEntriesResponse.newBuilder()
                        .setMatchIndex(m.matchIndex())
                        .setRejected(m.rejected())
                        .setHint(encode(m.hint())));
            case Message.Heartbeat m ->
                out.setHeartbeat(PeerProto.Heartbeat.newBuilder()
                        .setCommitIndex(m.commitIndex())
                        .setReadRound(m.readRound()));
            case Message.HeartbeatResponse m ->
                out.setHeartbeatResponse(PeerProto.Heartbeat.newBuilder()
                        .setReadRound(m.readRound())
                        .setNeededSnapshotIndex(m.neededSnapshotIndex()));
            case Message.InstallSnapshot m -> out.setInstallSnapshot(encode(m.snapshot()));
            case Message.TimeoutNow m -> out.setTimeoutNow(EMPTY);
            case Message.ForwardedProposal m -> out.setForwardedProposal(encode(m));
            case Message.ReadIndexRequest m ->
                out.setReadIndexRequest(PeerProto.ReadIndex.newBuilder().setReadId(m.readId()));
            case Message.ReadIndexResponse m ->
                out.setReadIndexResponse(
                        PeerProto.ReadIndex.newBuilder().setReadId(m.readId()).setReadIndex(m.readIndex()));
        }
        return out.build();
    }

    private static PeerProto.AppendEntries.Builder encode(Message.AppendEntries append) {
        var out = PeerProto.AppendEntries.newBuilder()
                .setPrevious(encode(append.previous()))
                .setLeaderCommit(append.leaderCommit())
                .setAnnouncedIndex(append.announcedIndex())
                .setNotice(append.notice());
        long index = append.previous().index();
        for (var entry : append.entries()) {
            Invariant.check(entry.index() == ++index, "append-follows-previous", entry.index(), index);
            out.addEntries(PeerProto.AppendEntries.Entry.newBuilder()
                    .setTerm(entry.term())
                    .setConfChange(entry.type() == Entry.Type.CONF_CHANGE)
                    .setPayload(UnsafeByteOperations.unsafeWrap(entry.payload().bytes())));
        }
        return out;
    }

    private static PeerProto.Proposal.Builder encode(Message.ForwardedProposal proposal) {
        var out = PeerProto.Proposal.newBuilder().setConfChange(proposal.type() == Entry.Type.CONF_CHANGE);
        for (var payload : proposal.payloads()) out.addPayloads(UnsafeByteOperations.unsafeWrap(payload.bytes()));
        return out;
    }

    private static PeerProto.EntryId.Builder encode(EntryId id) {
        return PeerProto.EntryId.newBuilder().setTerm(id.term()).setIndex(id.index());
    }

    private static PeerProto.SnapshotMetadata.Builder encode(SnapshotMetadata metadata) {
        return PeerProto.SnapshotMetadata.newBuilder()
                .setIndex(metadata.index())
                .setTerm(metadata.term())
                .addAllVoters(metadata.membership().voters())
                .addAllLearners(metadata.membership().learners());
    }

    /**
     * Returns the message in an envelope that member {@code from} has sent to member {@code to}.
     *
     * @throws IllegalArgumentException if the message is invalid, or of a kind that this version does not know
     */
    public static PeerMessage decode(Envelope in, long from, long to) {
        long term = in.getTerm();
        return switch (in.getBodyCase()) {
            case REQUEST_VOTE -> {
                var m = in.getRequestVote();
                yield raft(new Message.RequestVote(
                        from,
                        to,
                        term,
                        decode(m.getLast()),
                        m.getPreVote(),
                        m.getLeadershipTransfer(),
                        decode(m.getCommitted())));
            }
            case REQUEST_VOTE_RESPONSE -> {
                var m = in.getRequestVoteResponse();
                yield raft(new Message.RequestVoteResponse(
                        from, to, term, m.getPreVote(), m.getGranted(), decode(m.getCommitted())));
            }
            case APPEND_ENTRIES -> raft(decode(in.getAppendEntries(), from, to, term));
            case APPEND_ENTRIES_RESPONSE -> {
                var m = in.getAppendEntriesResponse();
                yield raft(new Message.AppendEntriesResponse(
                        from, to, term, m.getMatchIndex(), m.getRejected(), decode(m.getHint())));
            }
            case HEARTBEAT -> {
                var m = in.getHeartbeat();
                yield raft(new Message.Heartbeat(from, to, term, m.getCommitIndex(), m.getReadRound()));
            }
            case HEARTBEAT_RESPONSE -> {
                var m = in.getHeartbeatResponse();
                yield raft(new Message.HeartbeatResponse(from, to, term, m.getReadRound(), m.getNeededSnapshotIndex()));
            }
            case INSTALL_SNAPSHOT -> raft(new Message.InstallSnapshot(from, to, term, decode(in.getInstallSnapshot())));
            case TIMEOUT_NOW -> raft(new Message.TimeoutNow(from, to, term));
            case FORWARDED_PROPOSAL -> raft(decode(in.getForwardedProposal(), from, to, term));
            case READ_INDEX_REQUEST ->
                raft(new Message.ReadIndexRequest(
                        from, to, term, in.getReadIndexRequest().getReadId()));
            case READ_INDEX_RESPONSE -> {
                var m = in.getReadIndexResponse();
                yield raft(new Message.ReadIndexResponse(from, to, term, m.getReadId(), m.getReadIndex()));
            }
            case REPEATED_PROPOSAL ->
                new PeerMessage.RepeatedProposal(
                        decode(in.getRepeatedProposal(), from, to, term),
                        in.getRepeatedProposal().getBatchId());
            case SNAPSHOT_CHUNK -> {
                var m = in.getSnapshotChunk();
                yield new PeerMessage.SnapshotChunk(
                        from,
                        to,
                        m.getTransferId(),
                        decode(m.getMetadata()),
                        m.getSeq(),
                        m.getLast(),
                        m.getData(),
                        m.getTotalBytes());
            }
            case BODY_NOT_SET -> throw new IllegalArgumentException("unknown message type");
            default -> new PeerMessage.Protobuf(from, to, in);
        };
    }

    private static PeerMessage raft(Message message) {
        return new PeerMessage.Raft(message);
    }

    private static Message decode(PeerProto.AppendEntries in, long from, long to, long term) {
        var entries = new ArrayList<Entry>(in.getEntriesCount());
        long index = in.getPrevious().getIndex();
        for (var entry : in.getEntriesList()) {
            // Entry checks the same as an invariant, which would crash the process.
            if (entry.getTerm() <= 0 || ++index <= 0) throw new IllegalArgumentException("invalid entry ID");
            entries.add(new Entry(entry.getTerm(), index, type(entry.getConfChange()), payload(entry.getPayload())));
        }
        return new Message.AppendEntries(
                from,
                to,
                term,
                decode(in.getPrevious()),
                List.copyOf(entries),
                in.getLeaderCommit(),
                in.getAnnouncedIndex(),
                in.getNotice());
    }

    private static Message.ForwardedProposal decode(PeerProto.Proposal in, long from, long to, long term) {
        if (in.getPayloadsCount() == 0) throw new IllegalArgumentException("empty proposal");
        var payloads = in.getPayloadsList().stream().map(MessageCodec::payload).toList();
        return new Message.ForwardedProposal(from, to, term, type(in.getConfChange()), payloads);
    }

    private static EntryId decode(PeerProto.EntryId id) {
        return new EntryId(id.getTerm(), id.getIndex());
    }

    private static SnapshotMetadata decode(PeerProto.SnapshotMetadata in) {
        var membership = Membership.of(Set.copyOf(in.getVotersList()), Set.copyOf(in.getLearnersList()));
        return new SnapshotMetadata(in.getIndex(), in.getTerm(), membership);
    }

    private static Entry.Type type(boolean confChange) {
        return confChange ? Entry.Type.CONF_CHANGE : Entry.Type.NORMAL;
    }

    private static Payload payload(ByteString bytes) {
        return bytes.isEmpty() ? Payload.EMPTY : Payload.of(bytes.toByteArray());
    }
}

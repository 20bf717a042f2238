package io.actd.actors.peer;

import com.google.common.collect.Lists;
import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import com.google.protobuf.UnsafeByteOperations;
import io.actd.actors.peer.PeerMessage.LeaderRequest;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.LeaseKeepAliveRequest;
import io.actd.protocol.api.LeaseTimeToLiveRequest;
import io.actd.protocol.api.MemberPromoteRequest;
import io.actd.protocol.api.MoveLeaderRequest;
import io.actd.protocol.extension.HistoryPosition;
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

    /** Parses a frame. Commands still refer to its bytes, until {@link #decode} copies them. */
    public static Envelope parse(ByteBuffer frame) throws InvalidProtocolBufferException {
        if (frame.remaining() >= MIN_ALIASED_BYTES) {
            var in = UnsafeByteOperations.unsafeWrap(frame).newCodedInput();
            in.enableAliasing(true);
            var envelope = Envelope.parser().parseFrom(in);
            if (envelope.hasAppendEntries() || envelope.hasForwardedProposal()) return envelope;
        }
        return Envelope.parseFrom(frame);
    }

    /** The result shares the message's payloads. */
    public static Envelope encode(PeerMessage message) {
        var out = Envelope.newBuilder();
        switch (message) {
            case PeerMessage.Raft raft -> encode(raft.message(), out);
            case PeerMessage.RepeatedProposal m ->
                out.setTerm(m.proposal().term()).setRepeatedProposal(encode(m.proposal()));
            case PeerMessage.ProposalsRejected m ->
                out.setTerm(m.term())
                        .setProposalsRejected(
                                PeerProto.ProposalsRejected.newBuilder().addAllRequestIds(m.requestIds()));
            case PeerMessage.SnapshotChunk m ->
                out.setSnapshotChunk(PeerProto.SnapshotChunk.newBuilder()
                        .setTransferId(m.transferId())
                        .setMetadata(encode(m.metadata()))
                        .setSeq(m.seq())
                        .setLast(m.last())
                        .setData(m.bytes())
                        .setTotalBytes(m.totalBytes()));
            case PeerMessage.SnapshotAck m -> out.setSnapshotAck(m.body());
            case LeaderRequest m -> out.setLeaderRequest(encode(m));
            case PeerMessage.LeaderResponse m -> out.setLeaderResponse(encode(m));
            case PeerMessage.LeaderBatch m -> {
                var batch = out.getLeaderBatchBuilder();
                m.requests().forEach(request -> batch.addRequests(encode(request)));
                m.responses().forEach(response -> batch.addResponses(encode(response)));
            }

            case PeerMessage.Alive m -> out.setAlive(m.body());
            case PeerMessage.Query(var from, var to, var id, HistoryPosition after) ->
                out.getReportRequestBuilder().setId(id).setAfter(after);
            case PeerMessage.Query m -> out.getStatusRequestBuilder().setId(m.id());
            case PeerMessage.QueryResponse(var from, var to, var id, PeerProto.StatusResponse status) ->
                out.setStatusResponse(status.toBuilder().setId(id));
            case PeerMessage.QueryResponse m ->
                out.getReportResponseBuilder().setId(m.id()).setReport((PeerProto.MemberReport) m.body());
            case PeerMessage.Leaving m -> out.setLeaving(m.body());
            case PeerMessage.HashRequest m ->
                out.setHashRequest(PeerProto.HashRequest.newBuilder()
                        .setRevision(m.revision())
                        .setCompactedRevision(m.compactedRevision())
                        .setUrgent(m.urgent()));
            case PeerMessage.HashResponse m -> out.setHashResponse(m.body());
            case PeerMessage.HashMismatch m ->
                out.setHashMismatch(PeerProto.HashMismatch.newBuilder().setRevision(m.revision()));
            case PeerMessage.RecordRequest m -> out.setRecordRequest(m.body());
            case PeerMessage.RecordResponse m -> out.setRecordResponse(m.body());
        }
        return out.build();
    }

    private static void encode(Message message, Envelope.Builder out) {
        out.setTerm(message.term());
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
    }

    private static PeerProto.AppendEntries.Builder encode(Message.AppendEntries append) {
        var out = PeerProto.AppendEntries.newBuilder()
                .setPrevious(encode(append.previous()))
                .setLeaderCommit(append.leaderCommit());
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

    private static PeerProto.LeaderResponse.Builder encode(PeerMessage.LeaderResponse m) {
        var out = PeerProto.LeaderResponse.newBuilder().setId(m.requestId()).setResponse(m.response());
        return m.error() == null ? out : out.setError(m.error().number());
    }

    private static PeerProto.LeaderRequest.Builder encode(LeaderRequest request) {
        var out = PeerProto.LeaderRequest.newBuilder().setId(request.requestId());
        return switch (request.request()) {
            case LeaseKeepAliveRequest m -> out.setLeaseKeepAlive(m.toByteString());
            case LeaseTimeToLiveRequest m -> out.setLeaseTimeToLive(m.toByteString());
            case MoveLeaderRequest m -> out.setMoveLeader(m.toByteString());
            case MemberPromoteRequest m -> out.setMemberPromote(m.toByteString());
            default -> throw new IllegalArgumentException(request.toString());
        };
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

    /** @throws IllegalArgumentException if the message is invalid, or of a kind that this version does not know */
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
                new PeerMessage.RepeatedProposal(decode(in.getRepeatedProposal(), from, to, term));
            case PROPOSALS_REJECTED ->
                new PeerMessage.ProposalsRejected(
                        from, to, term, in.getProposalsRejected().getRequestIdsList());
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
            case SNAPSHOT_ACK -> new PeerMessage.SnapshotAck(from, to, in.getSnapshotAck());
            case LEADER_REQUEST -> decode(in.getLeaderRequest(), from, to);
            case LEADER_RESPONSE -> decode(in.getLeaderResponse(), from, to);
            case LEADER_BATCH ->
                new PeerMessage.LeaderBatch(
                        from,
                        to,
                        Lists.transform(in.getLeaderBatch().getRequestsList(), m -> decode(m, from, to)),
                        Lists.transform(in.getLeaderBatch().getResponsesList(), m -> decode(m, from, to)));

            case ALIVE -> new PeerMessage.Alive(from, to, in.getAlive());
            case STATUS_REQUEST ->
                new PeerMessage.Query(
                        from, to, in.getStatusRequest().getId(), PeerProto.StatusRequest.getDefaultInstance());
            case STATUS_RESPONSE -> {
                var m = in.getStatusResponse();
                var status = m.toBuilder().clearId().build();
                yield new PeerMessage.QueryResponse(from, to, m.getId(), status);
            }
            case LEAVING -> new PeerMessage.Leaving(from, to, in.getLeaving());
            case REPORT_REQUEST -> {
                var m = in.getReportRequest();
                yield new PeerMessage.Query(from, to, m.getId(), m.getAfter());
            }
            case REPORT_RESPONSE -> {
                var m = in.getReportResponse();
                yield new PeerMessage.QueryResponse(from, to, m.getId(), m.getReport());
            }
            case HASH_REQUEST -> {
                var m = in.getHashRequest();
                yield new PeerMessage.HashRequest(from, to, m.getRevision(), m.getCompactedRevision(), m.getUrgent());
            }
            case HASH_RESPONSE -> new PeerMessage.HashResponse(from, to, in.getHashResponse());
            case HASH_MISMATCH ->
                new PeerMessage.HashMismatch(from, to, in.getHashMismatch().getRevision());
            case RECORD_REQUEST -> new PeerMessage.RecordRequest(from, to, in.getRecordRequest());
            case RECORD_RESPONSE -> new PeerMessage.RecordResponse(from, to, in.getRecordResponse());
            case PROBE, BODY_NOT_SET -> throw new IllegalArgumentException("unknown message type");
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
                from, to, term, decode(in.getPrevious()), List.copyOf(entries), in.getLeaderCommit());
    }

    private static Message.ForwardedProposal decode(PeerProto.Proposal in, long from, long to, long term) {
        if (in.getPayloadsCount() == 0) throw new IllegalArgumentException("empty proposal");
        var payloads = in.getPayloadsList().stream().map(MessageCodec::payload).toList();
        return new Message.ForwardedProposal(from, to, term, type(in.getConfChange()), payloads);
    }

    private static PeerMessage.LeaderResponse decode(PeerProto.LeaderResponse in, long from, long to) {
        var error = in.hasError() ? EtcdError.of(in.getError()) : null;
        return new PeerMessage.LeaderResponse(from, to, in.getId(), in.getResponse(), error);
    }

    private static LeaderRequest decode(PeerProto.LeaderRequest in, long from, long to) {
        try {
            MessageLite request =
                    switch (in.getRequestCase()) {
                        case LEASE_KEEP_ALIVE -> LeaseKeepAliveRequest.parseFrom(in.getLeaseKeepAlive());
                        case LEASE_TIME_TO_LIVE -> LeaseTimeToLiveRequest.parseFrom(in.getLeaseTimeToLive());
                        case MOVE_LEADER -> MoveLeaderRequest.parseFrom(in.getMoveLeader());
                        case MEMBER_PROMOTE -> MemberPromoteRequest.parseFrom(in.getMemberPromote());
                        case REQUEST_NOT_SET -> throw new IllegalArgumentException("unknown request type");
                    };
            return new LeaderRequest(from, to, in.getId(), request);
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalArgumentException("malformed request", e);
        }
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

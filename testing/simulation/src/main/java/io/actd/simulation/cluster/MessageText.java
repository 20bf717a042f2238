package io.actd.simulation.cluster;

import com.google.common.collect.Lists;
import io.actd.actors.peer.PeerMessage;
import io.actd.protocol.peer.PeerProto.Envelope;
import io.actd.raft.EntryId;
import io.actd.raft.Message;
import java.util.List;

/** Turns peer messages into digests and short texts that are the same in every run. */
final class MessageText {
    private MessageText() {}

    /** Returns a digest of the message for the trace's hash; cheaper than its text. */
    static long digest(PeerMessage message) {
        long body =
                switch (message) {
                    case PeerMessage.Raft raft -> digest(raft.message());
                    case PeerMessage.SnapshotChunk chunk ->
                        mix(101, chunk.metadata().index(), chunk.seq());
                    case PeerMessage.RepeatedProposal repeated -> mix(109, digest(repeated.proposal()), 0);
                    case PeerMessage.Protobuf other -> of(other.envelope()).hashCode();
                };
        return mix(message.from(), message.to(), body);
    }

    private static long digest(Message message) {
        return switch (message) {
            case Message.AppendEntries append ->
                mix(
                        mix(1, append.term(), append.leaderCommit()),
                        mix(append.previous()),
                        append.entries().size());
            case Message.AppendEntriesResponse response ->
                mix(mix(2, response.term(), response.matchIndex()), mix(response.hint()), response.rejected() ? 1 : 0);
            case Message.Heartbeat heartbeat ->
                mix(mix(3, heartbeat.term(), heartbeat.commitIndex()), heartbeat.readRound(), 0);
            case Message.HeartbeatResponse response -> mix(4, response.term(), response.readRound());
            case Message.RequestVote vote -> mix(mix(5, vote.term(), vote.preVote() ? 1 : 0), mix(vote.last()), 0);
            case Message.RequestVoteResponse response ->
                mix(mix(6, response.term(), response.preVote() ? 1 : 0), response.granted() ? 1 : 0, 0);
            case Message.InstallSnapshot install ->
                mix(7, install.term(), install.snapshot().index());
            case Message.TimeoutNow now -> mix(8, now.term(), 0);
            case Message.ForwardedProposal forwarded ->
                mix(9, forwarded.term(), forwarded.payloads().size());
            case Message.ReadIndexRequest request -> mix(10, request.term(), request.readId());
            case Message.ReadIndexResponse response ->
                mix(mix(11, response.term(), response.readId()), response.readIndex(), 0);
        };
    }

    private static long mix(EntryId id) {
        return mix(12, id.term(), id.index());
    }

    private static long mix(long a, long b, long c) {
        return ((a * 0x9e3779b97f4a7c15L + b) * 0xc2b2ae3d27d4eb4fL + c) * 0x165667b19e3779f9L;
    }

    static String of(PeerMessage message) {
        var from = "<- " + Long.toHexString(message.from()) + " ";
        return from
                + switch (message) {
                    case PeerMessage.Raft raft -> of(raft.message());
                    case PeerMessage.SnapshotChunk chunk ->
                        "SnapshotChunk " + chunk.metadata().index() + " #" + chunk.seq()
                                + (chunk.last() ? " last" : "");
                    case PeerMessage.RepeatedProposal repeated -> "again " + of(repeated.proposal());
                    case PeerMessage.Protobuf other ->
                        of(other.envelope()) + other.envelope().getSnapshotAck().getError();
                };
    }

    private static String of(Envelope in) {
        List<?> details =
                switch (in.getBodyCase()) {
                    case SNAPSHOT_ACK ->
                        List.of(
                                in.getSnapshotAck().getNextSeq(),
                                in.getSnapshotAck().getComplete());
                    case STATUS_RESPONSE -> List.of(in.getStatusResponse().getAppliedIndex());
                    case HASH_REQUEST -> List.of(in.getHashRequest().getRevision());
                    case HASH_RESPONSE ->
                        List.of(
                                in.getHashResponse().getRevision(),
                                in.getHashResponse().getHash());
                    case RECORD_REQUEST -> List.of(in.getRecordRequest().getKeysCount());
                    case RECORD_RESPONSE -> List.of(in.getRecordResponse().getCopiesCount());
                    case PROPOSALS_REJECTED ->
                        List.of(in.getTerm(), in.getProposalsRejected().getRequestIdsCount());
                    case LEADER_BATCH ->
                        List.of(
                                Lists.transform(
                                        in.getLeaderBatch().getRequestsList(),
                                        request -> request.getId() + " " + request.getRequestCase()),
                                Lists.transform(
                                        in.getLeaderBatch().getResponsesList(),
                                        response -> response.getId() + " error " + response.getError()));
                    default -> List.of();
                };
        return in.getBodyCase() + " " + details;
    }

    private static String of(Message message) {
        if (!(message instanceof Message.AppendEntries append)) {
            return message instanceof Message.ForwardedProposal forwarded
                    ? "ForwardedProposal term " + forwarded.term() + " of "
                            + forwarded.payloads().size()
                    : message.toString();
        }
        return "AppendEntries term " + append.term() + " after " + append.previous() + " of "
                + append.entries().size() + " commit " + append.leaderCommit();
    }
}

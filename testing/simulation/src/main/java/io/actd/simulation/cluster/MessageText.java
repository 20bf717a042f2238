package io.actd.simulation.cluster;

import io.actd.actors.peer.PeerMessage;
import io.actd.protocol.peer.PeerProto.StatusResponse;
import io.actd.raft.EntryId;
import io.actd.raft.Message;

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
                    case PeerMessage.SnapshotAck ack ->
                        mix(102, ack.body().getNextSeq(), ack.body().getComplete() ? 1 : 0);
                    case PeerMessage.Alive alive -> 103;

                    case PeerMessage.Leaving leaving -> 106;
                    case PeerMessage.Query query -> 110;
                    case PeerMessage.QueryResponse response ->
                        mix(111, response.body() instanceof StatusResponse status ? status.getAppliedIndex() : 0, 0);
                    case PeerMessage.HashResponse response ->
                        mix(108, response.body().getRevision(), response.body().getHash());
                    case PeerMessage.CorruptionCheck check -> mix(108, check.hashCode(), 0);
                    case PeerMessage.RecordRequest request ->
                        mix(120, request.body().getKeysCount(), 0);
                    case PeerMessage.RecordResponse response ->
                        mix(121, response.body().getCopiesCount(), 0);
                    case PeerMessage.RepeatedProposal repeated -> mix(109, digest(repeated.proposal()), 0);
                    case PeerMessage.ProposalsRejected rejected ->
                        mix(107, rejected.term(), rejected.requestIds().size());
                    case PeerMessage.LeaderRequest request ->
                        mix(
                                104,
                                request.requestId(),
                                request.request().getClass().getSimpleName().hashCode());
                    case PeerMessage.LeaderBatch batch ->
                        mix(120, batch.requests().size(), batch.responses().size());
                    case PeerMessage.LeaderResponse response -> mix(105, response.requestId(), 0);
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
                    case PeerMessage.SnapshotAck ack ->
                        "SnapshotAck #" + ack.body().getNextSeq() + (ack.body().getComplete() ? " complete" : "")
                                + ack.body().getError();
                    case PeerMessage.Alive alive -> "Alive";

                    case PeerMessage.Leaving leaving -> "Leaving";
                    case PeerMessage.Query query ->
                        "Query " + query.body().getClass().getSimpleName();
                    case PeerMessage.QueryResponse response ->
                        response.body().getClass().getSimpleName();
                    case PeerMessage.HashResponse response ->
                        "HashResponse " + response.body().getAllFields().values();
                    case PeerMessage.CorruptionCheck check -> check.toString();
                    case PeerMessage.RecordRequest request ->
                        "asks for records: " + request.body().getKeysCount();
                    case PeerMessage.RecordResponse response ->
                        "sends records: " + response.body().getCopiesCount();
                    case PeerMessage.RepeatedProposal repeated -> "again " + of(repeated.proposal());
                    case PeerMessage.ProposalsRejected rejected ->
                        "Refused " + rejected.requestIds().size();
                    case PeerMessage.LeaderRequest request ->
                        "LeaderRequest " + request.request().getClass().getSimpleName();
                    case PeerMessage.LeaderBatch batch ->
                        "LeaderBatch "
                                + (batch.requests().size() + batch.responses().size());
                    case PeerMessage.LeaderResponse response -> "LeaderResponse " + response.error();
                };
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

package io.actd.actors.peer.transport;

import com.google.protobuf.ByteString;
import io.actd.actors.peer.PeerMessage;
import io.actd.actors.peer.PeerMessage.LeaderRequest;
import io.actd.actors.peer.PeerMessage.LeaderResponse;
import io.actd.protocol.EtcdError;
import io.actd.protocol.ServerVersion;
import io.actd.protocol.api.LeaseKeepAliveRequest;
import io.actd.protocol.api.LeaseTimeToLiveRequest;
import io.actd.protocol.api.MemberPromoteRequest;
import io.actd.protocol.api.MoveLeaderRequest;
import io.actd.protocol.extension.ClusterEvent;
import io.actd.protocol.extension.HistoryPosition;
import io.actd.protocol.peer.PeerProto;
import io.actd.protocol.peer.PeerProto.MemberReport;
import io.actd.raft.Entry;
import io.actd.raft.EntryId;
import io.actd.raft.Membership;
import io.actd.raft.Message;
import io.actd.raft.Payload;
import io.actd.raft.SnapshotMetadata;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/** One message of each kind and shape, from member 1 to member 2. */
final class SampleMessages {
    static final long CLUSTER = 0xc1;
    private static final SnapshotMetadata METADATA =
            new SnapshotMetadata(70, 6, Membership.of(Set.of(1L, -2L, 3L), Set.of(4L)));

    private SampleMessages() {}

    static Stream<PeerMessage> all() {
        return Stream.concat(raftMessages().map(PeerMessage.Raft::new), others());
    }

    private static Stream<Message> raftMessages() {
        return Stream.of(
                new Message.RequestVote(1, 2, 7, new EntryId(6, 80), true, false, new EntryId(5, 70)),
                new Message.RequestVote(1, 2, 7, new EntryId(0, 0), false, true, EntryId.ZERO),
                new Message.RequestVoteResponse(1, 2, 7, false, true, new EntryId(5, 70)),
                new Message.RequestVoteResponse(1, 2, 7, true, false, EntryId.ZERO),
                append(80, "put a", "", "put b"),
                append(80),
                new Message.AppendEntriesResponse(1, 2, 7, 83, false, EntryId.ZERO),
                new Message.AppendEntriesResponse(1, 2, 7, 80, true, new EntryId(5, 77)),
                new Message.Heartbeat(1, 2, 7, 80, 12),
                new Message.HeartbeatResponse(1, 2, 7, 12, 90),
                new Message.InstallSnapshot(1, 2, 7, METADATA),
                new Message.TimeoutNow(1, 2, 7),
                new Message.ForwardedProposal(
                        1, 2, 7, Entry.Type.NORMAL, List.of(payload("put a"), Payload.EMPTY, payload("put b"))),
                new Message.ForwardedProposal(1, 2, 7, Entry.Type.CONF_CHANGE, List.of(payload("add"))),
                new Message.ReadIndexRequest(1, 2, 7, 99),
                new Message.ReadIndexResponse(1, 2, 7, 99, 80));
    }

    private static Stream<PeerMessage> others() {
        return Stream.of(
                new PeerMessage.SnapshotChunk(1, 2, 55, METADATA, 3, true, ByteString.copyFromUtf8("slice"), 20L << 30),
                new PeerMessage.SnapshotChunk(1, 2, 55, SnapshotMetadata.NONE, 0, false, ByteString.EMPTY, 0),
                new PeerMessage.SnapshotAck(
                        1,
                        2,
                        PeerProto.SnapshotAck.newBuilder()
                                .setTransferId(55)
                                .setNextSeq(4)
                                .setComplete(true)
                                .setResumeAfter(ByteString.copyFromUtf8("revision"))
                                .setAcceptsCheckpoint(true)
                                .build()),
                new PeerMessage.SnapshotAck(
                        1,
                        2,
                        PeerProto.SnapshotAck.newBuilder()
                                .setTransferId(55)
                                .setNextSeq(2)
                                .setError("no space left, größer")
                                .build()),
                new PeerMessage.Leaving(1, 2, PeerProto.Leaving.getDefaultInstance()),
                new PeerMessage.Leaving(
                        1,
                        2,
                        PeerProto.Leaving.newBuilder()
                                .addEvents(ClusterEvent.newBuilder().setId("7"))
                                .build()),
                new PeerMessage.Query(
                        1, 2, -3, HistoryPosition.newBuilder().setSequence(4).build()),
                new PeerMessage.QueryResponse(
                        1, 2, -3, MemberReport.newBuilder().setUnixMillis(5).build()),
                new PeerMessage.Query(1, 2, -4, PeerProto.StatusRequest.getDefaultInstance()),
                new PeerMessage.QueryResponse(
                        1,
                        2,
                        -4,
                        PeerProto.StatusResponse.newBuilder()
                                .setVersion("1.2.3")
                                .setAppliedIndex(9)
                                .setZone("a")
                                .setStopping(true)
                                .setAwaitsHandover(true)
                                .setStarting(true)
                                .setProblem("p")
                                .setManaged(true)
                                .build()),
                new PeerMessage.ProposalsRejected(1, 2, 7, List.of(5L, -6L)),
                new PeerMessage.HashRequest(1, 2, 100, -1, true),
                new PeerMessage.HashResponse(
                        1,
                        2,
                        PeerProto.HashResponse.newBuilder()
                                .setRevision(100)
                                .setCompactedRevision(90)
                                .setHash(-7)
                                .build()),
                new PeerMessage.HashMismatch(1, 2, 100),
                new PeerMessage.RecordRequest(
                        1,
                        2,
                        PeerProto.RecordRequest.newBuilder()
                                .setId(4)
                                .addKeys(ByteString.copyFromUtf8("key"))
                                .build()),
                new PeerMessage.RecordResponse(
                        1,
                        2,
                        PeerProto.RecordResponse.newBuilder()
                                .setId(4)
                                .addCopies(PeerProto.RecordResponse.Copy.newBuilder()
                                        .setKey(ByteString.copyFromUtf8("key")))
                                .build()),
                new PeerMessage.RepeatedProposal(
                        new Message.ForwardedProposal(1, 2, 7, Entry.Type.NORMAL, List.of(payload("put a")))),
                new PeerMessage.Alive(1, 2, PeerProto.Alive.getDefaultInstance()),
                new PeerMessage.Alive(
                        1,
                        2,
                        PeerProto.Alive.newBuilder()
                                .setVersion(new ServerVersion(3, 6).toString())
                                .addAllPeerUrls(List.of("http://10.0.0.1:2380", "http://[::1]:2380"))
                                .putRevisions(8, 5)
                                .setHealth(PeerProto.Health.newBuilder().setCpuMillis(7))
                                .build()),
                new LeaderRequest(
                        1, 2, 8, LeaseKeepAliveRequest.newBuilder().setID(5).build()),
                new LeaderRequest(1, 2, 8, LeaseTimeToLiveRequest.getDefaultInstance()),
                new LeaderRequest(
                        1, 2, 8, MoveLeaderRequest.newBuilder().setTargetID(5).build()),
                new LeaderRequest(
                        1, 2, 8, MemberPromoteRequest.newBuilder().setID(5).build()),
                new LeaderResponse(1, 2, 8, ByteString.copyFromUtf8("a"), null),
                new PeerMessage.LeaderBatch(
                        1,
                        2,
                        List.of(new LeaderRequest(1, 2, 8, LeaseTimeToLiveRequest.getDefaultInstance())),
                        List.of(new LeaderResponse(1, 2, 9, ByteString.EMPTY, EtcdError.NOT_LEADER))),
                new LeaderResponse(1, 2, 8, ByteString.EMPTY, EtcdError.LEASE_NOT_FOUND));
    }

    /** An append of term 7. Its first entry is one after {@code previous}, its last is a conf change. */
    static Message.AppendEntries append(long previous, String... commands) {
        var entries = new ArrayList<Entry>();
        for (int i = 0; i < commands.length; i++) {
            var type = i == commands.length - 1 ? Entry.Type.CONF_CHANGE : Entry.Type.NORMAL;
            entries.add(new Entry(7, previous + 1 + i, type, payload(commands[i])));
        }
        return new Message.AppendEntries(1, 2, 7, new EntryId(6, previous), entries, 79);
    }

    static Payload payload(String text) {
        return text.isEmpty() ? Payload.EMPTY : Payload.of(text.getBytes(StandardCharsets.UTF_8));
    }

    static PeerMessage heartbeat(long from, long to, long commitIndex) {
        return new PeerMessage.Raft(new Message.Heartbeat(from, to, 7, commitIndex, 0));
    }

    static PeerMessage chunk(long from, long to, long seq, int bytes) {
        return new PeerMessage.SnapshotChunk(
                from, to, 5, SnapshotMetadata.NONE, seq, false, ByteString.copyFrom(new byte[bytes]), 0);
    }

    /** An append from 1 to 2 of one entry of that size. */
    static PeerMessage hugeAppend(int bytes) {
        return hugeAppend(2, bytes);
    }

    static PeerMessage hugeAppend(long to, int bytes) {
        var content = new byte[bytes];
        for (int i = 0; i < bytes; i++) content[i] = (byte) (i * 31 >> 3);
        var entry = new Entry(7, 81, Entry.Type.NORMAL, Payload.of(content));
        return new PeerMessage.Raft(new Message.AppendEntries(1, to, 7, new EntryId(6, 80), List.of(entry), 79));
    }

    /** An append from 1 to 2 with so many entries. All of them share one command in memory. */
    static PeerMessage appendOf(int entries, int bytesEach) {
        var command = Payload.of(new byte[bytesEach]);
        var all = LongStream.rangeClosed(81, 80 + entries)
                .mapToObj(index -> new Entry(7, index, Entry.Type.NORMAL, command))
                .toList();
        return new PeerMessage.Raft(new Message.AppendEntries(1, 2, 7, new EntryId(6, 80), all, 79));
    }
}

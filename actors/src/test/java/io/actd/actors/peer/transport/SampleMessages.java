package io.actd.actors.peer.transport;

import com.google.common.collect.Streams;
import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import io.actd.actors.peer.PeerMessage;
import io.actd.protocol.peer.PeerProto.Envelope;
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
import org.junit.jupiter.api.Assertions;

/** One message of each kind and shape, from member 1 to member 2. */
final class SampleMessages {
    static final long CLUSTER = 0xc1;
    private static final SnapshotMetadata METADATA =
            new SnapshotMetadata(70, 6, Membership.of(Set.of(1L, -2L, 3L), Set.of(4L)));

    private SampleMessages() {}

    static Stream<PeerMessage> all() {
        return Streams.concat(raftMessages().map(PeerMessage.Raft::new), others(), protobufMessages());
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
                new PeerMessage.RepeatedProposal(
                        new Message.ForwardedProposal(1, 2, 7, Entry.Type.NORMAL, List.of(payload("put a"))), 4711));
    }

    private static Stream<PeerMessage> protobufMessages() {
        return Stream.of(
                        "term: 7 proposals_rejected { request_ids: 5 }",
                        "snapshot_ack { transfer_id: 55 next_seq: 4 }",
                        "leader_batch { requests { id: 8 move_leader {} } responses { id: 9 error: 1 } }",
                        "alive { version: '3.6.0' }",
                        "leaving {}",
                        "hash_request { revision: 100 }",
                        "hash_response { revision: 100 hash: 7 }",
                        "hash_mismatch { revision: 100 }",
                        "status_request { id: 4 }",
                        "status_response { id: 4 }",
                        "report_request { id: 3 }",
                        "report_response { id: 3 }",
                        "record_request { id: 2 keys: 'k' }",
                        "record_response { id: 2 }")
                .map(text -> new PeerMessage.Protobuf(
                        1, 2, Assertions.assertDoesNotThrow(() -> TextFormat.parse(text, Envelope.class))));
    }

    /** An append of term 7. Its first entry is one after {@code previous}, its last is a conf change. */
    static Message.AppendEntries append(long previous, String... commands) {
        var entries = new ArrayList<Entry>();
        for (int i = 0; i < commands.length; i++) {
            var type = i == commands.length - 1 ? Entry.Type.CONF_CHANGE : Entry.Type.NORMAL;
            entries.add(new Entry(7, previous + 1 + i, type, payload(commands[i])));
        }
        return new Message.AppendEntries(1, 2, 7, new EntryId(6, previous), entries, 79, 80, entries.isEmpty());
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

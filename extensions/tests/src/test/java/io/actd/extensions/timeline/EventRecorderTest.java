package io.actd.extensions.timeline;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.actd.actors.api.MemberEvent;
import io.actd.actors.api.MemberEvent.TransferReason;
import io.actd.actors.api.RaftStatus;
import io.actd.grpc.TestServer;
import io.actd.protocol.api.Member;
import io.actd.protocol.extension.ManagedMembership;
import io.actd.protocol.peer.PeerProto;
import io.actd.raft.Effect.RoleName;
import io.actd.raft.Entry;
import io.actd.raft.Payload;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The recorder reads the state of a real member, which is the only voter. The tests make up the events. */
class EventRecorderTest {
    private static final long VOTER = TestServer.MEMBER_ID;
    private static final long SUCCESSOR = 0xb;
    private static TestServer server;

    private final EventRecorder recorder = newRecorder();
    private final String voter = EventRecorder.name(server.member().state(), VOTER);

    @BeforeAll
    static void start(@TempDir Path dir) throws Exception {
        server = TestServer.start(dir);
    }

    @AfterAll
    static void stop() throws Exception {
        server.close();
    }

    private static List<String> sentences(EventRecorder recorder) {
        return recorder.history().events(ManagedMembership.getDefaultInstance()).stream()
                .map(event -> event.getSummary() + ": " + event.getCause())
                .toList();
    }

    private void sees(RoleName role, long leader, long term) {
        recorder.record(new MemberEvent.LeaderChanged(new RaftStatus(role, leader, term, 0, 0, 0)));
    }

    private void applies(Member... before) {
        var entry = new Entry(1, 9 + sentences(recorder).size(), Entry.Type.CONF_CHANGE, Payload.of(new byte[0]));
        recorder.record(new MemberEvent.ConfChangeApplied(entry, List.of(before)));
    }

    @Test
    void electionAfterATimeout_blamesTheMissingHeartbeats() {
        sees(RoleName.FOLLOWER, VOTER, 5);
        recorder.record(new MemberEvent.ElectionStarted(6, false));
        sees(RoleName.FOLLOWER, SUCCESSOR, 6);
        assertEquals(
                List.of("b became the leader of term 6: no heartbeat from " + voter + " within the election timeout"),
                sentences(recorder));
    }

    @Test
    void leaderShutsDown_peerLearnsTheReasonFromItsLastMessage() {
        sees(RoleName.LEADER, VOTER, 5);
        recorder.record(new MemberEvent.TransferStarted(TransferReason.SHUTDOWN));
        recorder.record(new MemberEvent.ElectionStarted(6, true));
        sees(RoleName.FOLLOWER, SUCCESSOR, 6);
        var lastMessage = PeerProto.Leaving.newBuilder();
        recorder.record(new MemberEvent.Leaving(lastMessage));

        var peer = newRecorder();
        peer.record(new MemberEvent.PeerLeft(1, lastMessage.build()));
        assertEquals(
                List.of(
                        voter + " stopped: graceful shutdown",
                        "b became the leader of term 6: " + voter + " handed over, because it was shutting down"),
                sentences(peer).stream()
                        .sorted(Comparator.comparing(text -> text.startsWith("b ")))
                        .toList());
    }

    @Test
    void confChanges_areDescribedOnceTheMemberHasCaughtUp() {
        var self = server.member().state().members().find(VOTER);
        applies();
        assertEquals(List.of(), sentences(recorder));

        recorder.record(new MemberEvent.CaughtUp());
        applies();
        applies(self.toBuilder().setIsLearner(true).build());
        applies(self, Member.newBuilder().setID(SUCCESSOR).build());
        applies(self);
        assertEquals(
                List.of(
                        "b was removed: requested by a client",
                        voter + " became a voter: it had caught up, and was promoted",
                        voter + " was added as a voter: requested by a client"),
                sentences(recorder));
    }

    @Test
    void followerFallsSilent_onlyTheLeaderRecordsItUnlessItHasStopped() {
        var follower = newRecorder();
        follower.record(new MemberEvent.PeerConnectionChanged(SUCCESSOR, false));
        assertEquals(List.of(), sentences(follower));

        sees(RoleName.LEADER, VOTER, 5);
        recorder.record(new MemberEvent.PeerLeft(0xc, PeerProto.Leaving.getDefaultInstance()));
        for (long peer : List.of(SUCCESSOR, 0xcL)) {
            recorder.record(new MemberEvent.PeerConnectionChanged(peer, false));
            recorder.record(new MemberEvent.PeerConnectionChanged(peer, true));
        }
        assertEquals(
                List.of(
                        "b became unreachable: it crashed, hung or was cut off from " + voter,
                        "b was reachable again: " + voter + " heard from it"),
                sentences(recorder).stream()
                        .filter(sentence -> sentence.contains("reachable"))
                        .sorted()
                        .toList());
    }

    private EventRecorder newRecorder() {
        var member = server.member();
        return new EventRecorder(new MemberEvent.Opened(member.memberId(), "", member.state(), member.memory()));
    }
}

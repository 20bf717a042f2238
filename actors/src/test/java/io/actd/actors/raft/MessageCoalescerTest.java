package io.actd.actors.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.actd.actors.member.ManualClock;
import io.actd.raft.Entry;
import io.actd.raft.EntryId;
import io.actd.raft.Membership;
import io.actd.raft.Message;
import io.actd.raft.Payload;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;

/**
 * A leader of term 5 with the followers 2 and 3 and the learner 4. §5.3 only requires that followers eventually learn
 * the commit index.
 */
class MessageCoalescerTest {
    private static final Duration HALF_DELAY = MessageCoalescer.DELAY.dividedBy(2);

    private final ManualClock clock = ManualClock.nearOverflow();
    private final List<String> sent = new ArrayList<>();
    private final MessageCoalescer coalescer = new MessageCoalescer(
            clock,
            () -> Membership.of(Set.of(1L, 2L, 3L), Set.of(4L)),
            message -> sent.add(text(message)),
            this::startTimer);
    private int timesDue;

    private Future<?> startTimer() {
        var timer = new FutureTask<>(this::due, null);
        clock.schedule(MessageCoalescer.DELAY, timer);
        return timer;
    }

    private void due() {
        timesDue++;
        coalescer.sendDue();
    }

    private static String text(Message message) {
        return message.to()
                + switch (message) {
                    case Message.AppendEntries append ->
                        " append " + append.entries().size() + " commit " + append.leaderCommit();
                    case Message.ReadIndexResponse response -> " read at " + response.readIndex();
                    case Message.Heartbeat heartbeat -> " round " + heartbeat.readRound();
                    default -> " other";
                };
    }

    private void committed(long peer, long index) {
        coalescer.send(new Message.AppendEntries(1, peer, 5, new EntryId(5, index), List.of(), index, index, true));
    }

    private void announced(long peer, long index) {
        coalescer.send(new Message.AppendEntries(1, peer, 5, new EntryId(5, index), List.of(), 0, index, true));
    }

    private void heartbeat(long round, long... peers) {
        for (long peer : peers) coalescer.send(new Message.Heartbeat(1, peer, 5, 0, round));
    }

    private void startSecondRoundAfterPeer3ConfirmedFirst() {
        heartbeat(1, 2, 3);
        for (long peer : List.of(4, 3, 2)) coalescer.onHeartbeatResponse(peer, 1);
        sent.clear();
        heartbeat(2, 2, 3);
    }

    private void append(long peer, long index, long commitIndex) {
        var entry = new Entry(5, index, Entry.Type.NORMAL, Payload.EMPTY);
        coalescer.send(new Message.AppendEntries(1, peer, 5, new EntryId(5, index - 1), List.of(entry), commitIndex));
    }

    private void pass(Duration time) {
        clock.advance(time);
        clock.runDue();
    }

    @Test
    void emptyAppend_isSentAfterDelay() {
        committed(2, 7);
        pass(HALF_DELAY);
        assertEquals(List.of(), sent);
        pass(HALF_DELAY);
        assertEquals(List.of("2 append 0 commit 7"), sent);
        pass(MessageCoalescer.DELAY);
        assertEquals(1, timesDue);
    }

    @Test
    void appendWithEntries_supersedesDelayedAppendToSamePeer() {
        committed(2, 7);
        committed(3, 7);
        append(2, 8, 7);
        pass(MessageCoalescer.DELAY);
        assertEquals(List.of("2 append 1 commit 7", "3 append 0 commit 7"), sent);
    }

    @Test
    void secondEmptyAppend_replacesFirstAndKeepsItsDeadline() {
        committed(2, 7);
        pass(HALF_DELAY);
        committed(2, 8);
        pass(HALF_DELAY);
        assertEquals(List.of("2 append 0 commit 8"), sent);
    }

    @Test
    void appendsToDifferentPeers_haveSeparateDeadlines() {
        committed(2, 7);
        pass(HALF_DELAY);
        committed(3, 7);
        pass(HALF_DELAY);
        assertEquals(List.of("2 append 0 commit 7"), sent);
        pass(MessageCoalescer.DELAY);
        assertEquals(List.of("2 append 0 commit 7", "3 append 0 commit 7"), sent);
    }

    @Test
    void peerForwardedProposal_isNotifiedImmediately() {
        coalescer.onAwaited(2, 8);
        committed(2, 7);
        committed(2, 8);
        committed(2, 9);
        assertEquals(List.of("2 append 0 commit 7", "2 append 0 commit 8"), sent);
    }

    @Test
    void peerRequestedReadIndex_isNotifiedBeforeResponse() { // thesis §6.4: the read runs once the follower has
        // applied that index
        committed(2, 7);
        coalescer.send(new Message.ReadIndexResponse(1, 2, 5, 4, 7));
        assertEquals(List.of("2 append 0 commit 7", "2 read at 7"), sent);
    }

    @Test
    void flush_sendsAllDelayedAppends() {
        committed(2, 7);
        committed(3, 7);
        coalescer.flush();
        assertEquals(Set.of("2 append 0 commit 7", "3 append 0 commit 7"), Set.copyOf(sent));
        pass(MessageCoalescer.DELAY);
        assertEquals(2, sent.size());
    }

    @Test
    void peerHasSyncedAnnouncedEntry_getsNoCommitIndex() {
        announced(2, 7);
        announced(3, 7);
        coalescer.flush();
        sent.clear();
        coalescer.onAcknowledged(2, 7);
        committed(2, 7);
        committed(3, 7);
        coalescer.onAcknowledged(3, 7);
        pass(MessageCoalescer.DELAY);
        assertEquals(List.of(), sent);
    }

    @Test
    void peerWithSlowDiskAwaitsRead_getsCommitIndexImmediately() {
        announced(2, 7);
        coalescer.send(new Message.ReadIndexResponse(1, 2, 5, 4, 7));
        committed(2, 7);
        assertEquals(List.of("2 append 0 commit 0", "2 read at 7", "2 append 0 commit 7"), sent);
    }

    @Test
    void fastestVoterConfirmsRead_otherIsNotAsked() {
        startSecondRoundAfterPeer3ConfirmedFirst();
        coalescer.onHeartbeatResponse(3, 2);
        pass(MessageCoalescer.DELAY);
        assertEquals(List.of("3 round 2"), sent);
    }

    @Test
    void delayedNoticeBecomesNeedless_timerWakesNobody() {
        committed(2, 7);
        append(2, 8, 7);
        coalescer.onAcknowledged(2, 8);
        pass(MessageCoalescer.DELAY);
        assertEquals(0, timesDue);
    }

    @Test
    void fastestVoterIsSilent_otherIsAskedAfterDelay() {
        startSecondRoundAfterPeer3ConfirmedFirst();
        pass(MessageCoalescer.DELAY);
        assertEquals(List.of("3 round 2", "2 round 2"), sent);
    }

    @Test
    void periodicHeartbeatsDuringRound_areNotDelayed() {
        startSecondRoundAfterPeer3ConfirmedFirst();
        heartbeat(2, 2, 3, 4);
        assertEquals(List.of("3 round 2", "2 round 2", "3 round 2", "4 round 2"), sent);
    }
}

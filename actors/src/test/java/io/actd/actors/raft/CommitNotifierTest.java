package io.actd.actors.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.actd.actors.member.ManualClock;
import io.actd.raft.Entry;
import io.actd.raft.EntryId;
import io.actd.raft.Message;
import io.actd.raft.Payload;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** A leader of term 5 with peers 2 and 3. §5.3 only requires that followers eventually learn the commit index. */
class CommitNotifierTest {
    private static final Duration HALF_DELAY = CommitNotifier.DELAY.dividedBy(2);

    private final ManualClock clock = ManualClock.nearOverflow();
    private final List<String> sent = new ArrayList<>();
    private final CommitNotifier notifier = new CommitNotifier(clock, message -> sent.add(text(message)), this::due);
    private int timesDue;

    private void due() {
        timesDue++;
        notifier.sendDue();
    }

    private static String text(Message message) {
        return message.to()
                + switch (message) {
                    case Message.AppendEntries append ->
                        " append " + append.entries().size() + " commit " + append.leaderCommit();
                    case Message.ReadIndexResponse response -> " read at " + response.readIndex();
                    default -> " other";
                };
    }

    private void committed(long peer, long index) {
        notifier.send(new Message.AppendEntries(1, peer, 5, new EntryId(5, index), List.of(), index));
    }

    private void append(long peer, long index, long commitIndex) {
        var entry = new Entry(5, index, Entry.Type.NORMAL, Payload.EMPTY);
        notifier.send(new Message.AppendEntries(1, peer, 5, new EntryId(5, index - 1), List.of(entry), commitIndex));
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
        pass(CommitNotifier.DELAY);
        assertEquals(1, timesDue);
    }

    @Test
    void appendWithEntries_supersedesDelayedAppendToSamePeer() {
        committed(2, 7);
        committed(3, 7);
        append(2, 8, 7);
        pass(CommitNotifier.DELAY);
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
        pass(CommitNotifier.DELAY);
        assertEquals(List.of("2 append 0 commit 7", "3 append 0 commit 7"), sent);
    }

    @Test
    void peerForwardedProposal_isNotifiedImmediately() {
        notifier.onProposalForwarded(2, 8);
        committed(2, 7);
        committed(2, 8);
        committed(2, 9);
        assertEquals(List.of("2 append 0 commit 7", "2 append 0 commit 8"), sent);
    }

    @Test
    void peerRequestedReadIndex_isNotifiedBeforeResponse() { // thesis §6.4: the read runs once the follower has
        // applied that index
        committed(2, 7);
        notifier.send(new Message.ReadIndexResponse(1, 2, 5, 4, 7));
        assertEquals(List.of("2 append 0 commit 7", "2 read at 7"), sent);
    }

    @Test
    void flush_sendsAllDelayedAppends() {
        committed(2, 7);
        committed(3, 7);
        notifier.flush();
        assertEquals(Set.of("2 append 0 commit 7", "3 append 0 commit 7"), Set.copyOf(sent));
        pass(CommitNotifier.DELAY);
        assertEquals(2, sent.size());
    }
}

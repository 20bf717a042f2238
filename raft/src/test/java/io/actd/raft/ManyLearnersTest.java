package io.actd.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** What 29 slow learners cost the leader of three voters. */
class ManyLearnersTest {
    private static final int WINDOW_BYTES = 10_000;
    private static final Membership MEMBERS = Membership.of(
            Set.of(1L, 2L, 3L), LongStream.rangeClosed(4, 32).boxed().collect(Collectors.toSet()));

    private final SingleNodeFixture node = SingleNodeFixture.of(
                    MEMBERS, HardState.ZERO, config -> config.maxInflightBytes(WINDOW_BYTES))
            .elect();

    @Test
    void learnersStall_commitsContinueInBoundedMemory() {
        MEMBERS.learners().forEach(learner -> node.receive(node.ack(learner, 1)));
        for (long index = 2; index <= 200; index++) {
            node.propose("x".repeat(100)).receive(node.ack(2, index));
        }
        assertEquals(200, node.raft.commitIndex());
        long sentBytes = node.sent(Message.AppendEntries.class).stream()
                .filter(append -> !MEMBERS.isVoter(append.to()))
                .flatMap(append -> append.entries().stream())
                .mapToLong(Entry::sizeBytes)
                .sum();
        assertTrue(sentBytes < 2 * WINDOW_BYTES, sentBytes + " bytes");
        node.on(new Event.Compact(new SnapshotMetadata(200, 1, MEMBERS), 0, 1000));
        assertTrue(node.raft.logBytes() <= 1000);
    }

    @Test
    void allNeedSnapshots_learnersTakeTurnsAndVoterDoesNotWait() {
        var snapshot = new SnapshotMetadata(1, 1, MEMBERS);
        LongStream.rangeClosed(3, 32).forEach(peer -> node.on(new Event.PeerUnreachable(peer)));
        node.receive(node.ack(2, 1)).on(new Event.Compact(snapshot, 0, 0));
        MEMBERS.learners().forEach(this::respond);
        respond(3);
        node.on(new Event.SnapshotSent(4, snapshot, true)).receive(node.ack(4, 1));
        MEMBERS.learners().forEach(this::respond);
        assertEquals(
                List.of(4L, 5L, 6L, 7L, 3L, 8L),
                node.seen(Effect.SendSnapshot.class).stream()
                        .map(Effect.SendSnapshot::peer)
                        .toList());
    }

    private void respond(long peer) {
        node.receive(new Message.HeartbeatResponse(peer, 1, 1, 0, 0));
    }
}

package io.actd.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The leader's disk stalls for an election timeout (10 ticks) while its peers' disks make progress (faults 15). */
class DiskStallDetectorTest {
    private static final int TIMEOUT = 10;

    private final SingleNodeFixture node = SingleNodeFixture.leader();
    private long last = 1;

    @BeforeEach
    void stallDisk() {
        node.tick(1).holdDisk();
    }

    private void entry(long... writtenBy) {
        node.propose("entry");
        last++;
        for (long peer : writtenBy) node.receive(node.ack(peer, last));
    }

    private List<Long> transferees() {
        return node.seen(Effect.DiskStalled.class).stream()
                .map(Effect.DiskStalled::to)
                .toList();
    }

    @Test
    void peersKeepWriting_transfersLeadershipAfterElectionTimeout() {
        entry(2, 3);
        node.tick(TIMEOUT - 1);
        assertEquals(List.of(), transferees());
        node.tick(1);
        assertEquals(List.of(2L), transferees());
        assertEquals(2, node.lastSent(Message.TimeoutNow.class).to());
    }

    @Test
    void diskProgressesInTime_keepsLeadership() {
        entry(2, 3);
        entry(2, 3);
        node.tick(TIMEOUT - 1);
        node.write();
        node.tick(TIMEOUT - 1);
        node.write();
        node.tick(2 * TIMEOUT);
        assertEquals(List.of(), transferees());
    }

    /** All disks are slow and the peers merely started earlier. None of them could persist a vote in time either. */
    @Test
    void peersLackNewerEntries_keepsLeadership() {
        entry();
        node.tick(1);
        for (int i = 0; i < 4; i++) {
            long behind = last;
            entry();
            for (long peer : List.of(2L, 3L)) node.receive(node.ack(peer, behind));
            node.tick(TIMEOUT);
        }
        assertEquals(List.of(), transferees());
    }

    @Test
    void noPeerWrites_keepsLeadership() {
        entry();
        for (int i = 0; i < 4; i++) {
            node.receive(node.ack(2, 1)).receive(node.ack(3, 1)).tick(TIMEOUT);
        }
        assertEquals(List.of(), transferees());
    }

    @Test
    void transferFails_resumesWritesAndTriesAnotherVoter() {
        entry(2, 3);
        node.tick(TIMEOUT);
        node.receive(node.ack(2, last)).receive(node.ack(3, last)).tick(TIMEOUT);
        assertEquals(List.of(new Effect.TransferEnded(2, false)), node.seen(Effect.TransferEnded.class));

        entry(2, 3);
        assertEquals(2, node.seen(Effect.Appended.class).size());
        node.tick(TIMEOUT + 1);
        assertEquals(List.of(2L, 3L), transferees());
    }

    @Test
    void transferInProgress_isNotReplaced() {
        entry(2, 3);
        node.tick(TIMEOUT - 1).on(new Event.TransferLeadership(3)).tick(1);
        assertEquals(List.of(), transferees());
        assertEquals(3, node.lastSent(Message.TimeoutNow.class).to());
    }
}

package io.actd.actors.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.actd.raft.Entry;
import io.actd.raft.Message.ForwardedProposal;
import io.actd.raft.Payload;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class HeldProposalsTest {
    private final Set<Long> lagging = new HashSet<>(Set.of(2L, 3L));
    private final List<Integer> appended = new ArrayList<>();
    private final HeldProposals held = new HeldProposals(
            10_000,
            lagging::contains,
            proposal -> appended.add(proposal.payloads().getFirst().bytes().length));

    private void submit(long from, int bytes, long nowNanos) {
        held.submit(
                new ForwardedProposal(from, 1, 1, Entry.Type.NORMAL, List.of(Payload.of(new byte[bytes]))), nowNanos);
    }

    @Test
    void followerCatchesUp_onlyItsProposalsAreAppendedInOrder() {
        submit(2, 1, 0);
        submit(3, 2, 0);
        submit(2, 3, 0);
        submit(4, 4, 0);
        assertEquals(List.of(4), appended);
        lagging.remove(2L);
        submit(2, 5, 0);
        assertEquals(List.of(4, 1, 3, 5), appended);
    }

    @Test
    void limitExceeded_oldestOfThatFollowerAreAppended() {
        submit(3, 4000, 0);
        submit(2, 4001, 0);
        submit(2, 4002, 0);
        assertEquals(List.of(4001), appended);
        submit(2, 20_000, 0);
        assertEquals(List.of(4001, 4002, 20_000), appended);
    }

    @Test
    void requestHasTimedOut_isDroppedAndFreesItsBytes() {
        submit(2, 9000, 1);
        submit(2, 1, 3);
        held.expire(2);
        submit(2, 9001, 4);
        assertEquals(List.of(), appended);
        lagging.clear();
        held.release();
        assertEquals(List.of(1, 9001), appended);
    }
}

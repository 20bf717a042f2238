package io.actd.actors.role;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.persistence.state.Command;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.RequestHeader;
import io.actd.raft.Entry;
import io.actd.raft.Message.ForwardedProposal;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Each batch reaches the log once, no matter how often and in which order its attempts arrive. */
class ProposalDeduplicatorTest {
    private static final boolean AGAIN = true;

    private final ProposalDeduplicator taken = new ProposalDeduplicator();

    private boolean takes(long from, long term, long requestId, boolean again) {
        var request = InternalRaftRequest.newBuilder()
                .setHeader(RequestHeader.newBuilder().setID(requestId))
                .build();
        return taken.takes(
                new ForwardedProposal(from, 1, term, Entry.Type.NORMAL, List.of(Command.of(request))), again);
    }

    @Test
    void attemptsInAnyOrder_oneIsTaken() {
        assertTrue(takes(2, 5, 10, !AGAIN));
        assertFalse(takes(2, 5, 10, AGAIN));
        assertTrue(takes(2, 5, 11, AGAIN)); // the first attempt was lost, or is late
        assertFalse(takes(2, 5, 11, AGAIN));
        assertFalse(takes(2, 5, 11, !AGAIN));
        assertTrue(takes(3, 5, 10, AGAIN)); // a batch of another member
    }

    @Test
    void laterTerm_beginsAnew_andNothingOfAnEarlierOneIsTaken() {
        assertTrue(takes(2, 5, 10, !AGAIN));
        assertTrue(takes(2, 6, 10, !AGAIN)); // proposed again, for it is in no log of term 6
        assertFalse(takes(2, 6, 10, AGAIN));
        assertFalse(takes(2, 5, 11, AGAIN));
    }

    @Test
    void whatMayHaveBeenForgotten_isNotTakenAgain_butTakenTheFirstTime() {
        for (long id = 1; id <= ProposalDeduplicator.REMEMBERED + 10; id++) assertTrue(takes(2, 5, id, !AGAIN));
        assertFalse(takes(2, 5, 3, AGAIN));
        assertFalse(takes(2, 5, 0, AGAIN));
        assertTrue(takes(2, 5, 0, !AGAIN)); // from a process whose clock was set back
        assertTrue(takes(2, 5, ProposalDeduplicator.REMEMBERED + 11, AGAIN));
    }
}

package io.actd.actors.raft;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.RequestHeader;
import io.actd.raft.Entry;
import io.actd.raft.Message.ForwardedProposal;
import io.actd.statemachine.CommandPayload;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Each batch reaches the log once, however often and in whatever order its attempts arrive. */
class ProposalDeduplicatorTest {
    private static final boolean RESENT = true;

    private final ProposalDeduplicator deduplicator = new ProposalDeduplicator();

    private boolean accepts(long from, long term, long requestId, boolean resent) {
        return deduplicator.accept(batch(from, term, requestId), 0, resent);
    }

    private static ForwardedProposal batch(long from, long term, long requestId) {
        var request = InternalRaftRequest.newBuilder()
                .setHeader(RequestHeader.newBuilder().setID(requestId))
                .build();
        return new ForwardedProposal(from, 1, term, Entry.Type.NORMAL, List.of(CommandPayload.of(request)));
    }

    @Test
    void attemptsInAnyOrder_exactlyOneIsAccepted() {
        assertTrue(accepts(2, 5, 10, !RESENT));
        assertFalse(accepts(2, 5, 10, RESENT));
        assertTrue(accepts(2, 5, 11, RESENT)); // the first attempt was lost or is delayed
        assertFalse(accepts(2, 5, 11, RESENT));
        assertFalse(accepts(2, 5, 11, !RESENT));
        assertTrue(accepts(3, 5, 10, RESENT)); // a batch of another member
    }

    @Test
    void newTerm_resetsHistoryAndRejectsOlderTerms() {
        assertTrue(accepts(2, 5, 10, !RESENT));
        assertTrue(accepts(2, 6, 10, !RESENT)); // proposed again, because it is in no log of term 6
        assertFalse(accepts(2, 6, 10, RESENT));
        assertFalse(accepts(2, 5, 11, RESENT));
    }

    @Test
    void possiblyEvictedId_isAcceptedOnlyAsFirstAttempt() {
        for (long id = 1; id <= ProposalDeduplicator.MAX_TRACKED_BATCHES + 10; id++) {
            assertTrue(accepts(2, 5, id, !RESENT));
        }
        assertFalse(accepts(2, 5, 3, RESENT));
        assertFalse(accepts(2, 5, 0, RESENT));
        assertTrue(accepts(2, 5, 0, !RESENT)); // from a process whose clock was set back
        assertTrue(accepts(2, 5, ProposalDeduplicator.MAX_TRACKED_BATCHES + 11, RESENT));
    }

    @Test
    void resendLacksTheFirstCommand_isRecognizedByItsBatchId() {
        assertTrue(accepts(2, 5, 10, !RESENT));
        assertFalse(deduplicator.accept(batch(2, 5, 11), 10, RESENT));
    }

    @Test
    void anyNumberOfBatchesIsIgnored_eachResendIsAcceptedOnce() {
        for (long id = 1; id <= 2L * ProposalDeduplicator.MAX_TRACKED_BATCHES; id++) {
            deduplicator.onIgnored(batch(2, 5, id));
            assertTrue(accepts(2, 5, id, RESENT));
            assertFalse(accepts(2, 5, id, RESENT));
        }
    }
}

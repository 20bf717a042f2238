package io.actd.actors.applier;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.actors.api.LogMemory;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Outcome;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.statemachine.CommandPayload;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The limits on pending requests, and which commands may be proposed again. */
class PendingResponsesTest {
    private static final Outcome DONE = Outcome.failure(EtcdError.COMPACTED);

    private final MemoryBudgets memory = MemoryBudgets.ofHeap(1 << 30).withLimit(LogMemory.PROPOSALS, 1000);
    private final PendingResponses pending = new PendingResponses(5, memory);

    private CommandPayload proposed(long requestId, long term) {
        var command = CommandPayload.of(
                InternalRaftRequest.newBuilder().setID(requestId).build());
        assertTrue(pending.add(requestId, outcome -> {}, 0, 1, command));
        pending.trySubmit(requestId, term);
        return command;
    }

    private boolean add(long requestId, long heldBytes) {
        return pending.add(requestId, outcome -> {}, 0, heldBytes, null);
    }

    @Test
    void memoryBudgetExhausted_rejectsUntilARequestCompletes() {
        assertTrue(add(1, 600));
        assertFalse(add(2, 600));
        assertTrue(add(3, 400));
        pending.complete(1, DONE);
        assertTrue(add(4, 600));
        assertEquals(1000, memory.of(LogMemory.PROPOSALS).usedBytes());
        assertEquals(2, pending.size());
    }

    @Test
    void requestLimitReached_rejectsWithoutReservingMemory() {
        for (int i = 1; i <= 5; i++) assertTrue(add(i, 1));
        assertFalse(add(6, 1));
        assertEquals(5, memory.of(LogMemory.PROPOSALS).usedBytes());
    }

    @Test
    void requestsExpire_releaseTheirMemory() {
        add(1, 600);
        add(2, 300);
        pending.disableRetriesUpTo(9);
        assertEquals(2, pending.expire(1, sinceNanos -> EtcdError.TIMEOUT));
        assertEquals(0, memory.of(LogMemory.PROPOSALS).usedBytes());
    }

    @Test
    void unappliedFromEarlierTerm_isReportedLostOnce() {
        var second = proposed(2, 6);
        var first = proposed(1, 5);
        proposed(3, 7);
        proposed(4, 0); // held locally, never submitted
        proposed(5, 5);
        pending.complete(5, DONE);
        assertEquals(List.of(first, second), pending.takeLostBefore(7));
        assertEquals(List.of(), pending.takeLostBefore(7));
    }

    @Test
    void termBoundCommand_isNeverRetried() {
        assertTrue(pending.add(1, outcome -> {}, 0, 1, null));
        pending.trySubmit(1, 5);
        assertEquals(List.of(), pending.takeLostBefore(9));
    }

    /** The snapshot may contain the effect of such a command, so a retry would apply it twice. */
    @Test
    void proposedBeforeSnapshotInstall_isResentOnlyInItsTerm() {
        proposed(1, 5);
        var resent = proposed(2, 6);
        var later = proposed(3, 7);
        pending.disableRetriesUpTo(6);
        assertEquals(List.of(later), pending.takeLostBefore(9));
        assertEquals(resent, pending.retryableCommand(6, 2));
        assertEquals(3, pending.size());
    }
}

package io.actd.actors.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.actors.api.MemberMetrics;
import io.actd.actors.applier.PendingResponses;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Outcome;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.RequestHeader;
import io.actd.statemachine.CommandPayload;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Client requests between their arrival and their submission to the Raft core. */
class RequestBatcherTest {
    private final PendingResponses pending = new PendingResponses(10_000, MemoryBudgets.ofHeap(1 << 30));
    private final RequestBatcher batcher = new RequestBatcher(pending, MemberMetrics.NONE);
    private final Map<Long, Outcome> responses = new HashMap<>();

    private CommandPayload command(long id, long receivedNanos) {
        assertTrue(pending.add(id, outcome -> responses.put(id, outcome), receivedNanos, 1, null));
        return CommandPayload.of(InternalRaftRequest.newBuilder()
                .setHeader(RequestHeader.newBuilder().setID(id))
                .build());
    }

    @Test
    void heldBeyondLimit_isRejected() {
        for (int i = 1; i <= RequestBatcher.MAX_HELD + 1; i++) batcher.hold(command(i, 0));
        assertEquals(Map.of(RequestBatcher.MAX_HELD + 1L, Outcome.failure(EtcdError.TOO_MANY_REQUESTS)), responses);
        assertEquals(RequestBatcher.MAX_HELD, batcher.takeProposals(7).size());
    }

    @Test
    void expiredWhileHeld_isRejectedAndNeverProposed() { // spec LM-1
        batcher.hold(command(1, 0));
        batcher.hold(command(2, 100));
        assertEquals(1, batcher.expireProposals(50, EtcdError.DEADLINE_EXCEEDED));
        assertEquals(Map.of(1L, Outcome.failure(EtcdError.DEADLINE_EXCEEDED)), responses);
        assertEquals(1, batcher.takeProposals(7).size());
    }
}

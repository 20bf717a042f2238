package io.actd.actors.role;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.actors.api.MemberMetrics;
import io.actd.actors.api.ReadTask;
import io.actd.actors.applier.PendingResponses;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.persistence.state.Command;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Outcome;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.RequestHeader;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Clients' requests between their arrival and the rules. */
class RequestBatcherTest {
    private final PendingResponses pending = new PendingResponses(10_000, MemoryBudgets.ofHeap(1 << 30));
    private final RequestBatcher intake = new RequestBatcher(pending, MemberMetrics.NONE);
    private final Map<Long, Outcome> answers = new HashMap<>();
    private final List<EtcdError> readRefusals = new ArrayList<>();

    private Command command(long id, long askedNanos) {
        assertTrue(pending.add(id, outcome -> answers.put(id, outcome), askedNanos, 1));
        return Command.of(InternalRaftRequest.newBuilder()
                .setHeader(RequestHeader.newBuilder().setID(id))
                .build());
    }

    private RaftNode.Read read() {
        return new RaftNode.Read(
                new ReadTask() {
                    @Override
                    public void run() {
                        throw new AssertionError("nobody confirmed it");
                    }

                    @Override
                    public void refused(EtcdError refusal) {
                        readRefusals.add(refusal);
                    }
                },
                0);
    }

    @Test
    void heldBeyondTheBound_isRefused() {
        for (int i = 1; i <= RequestBatcher.MAX_HELD + 1; i++) intake.hold(command(i, 0));
        assertEquals(Map.of(RequestBatcher.MAX_HELD + 1L, Outcome.refused(EtcdError.TOO_MANY_REQUESTS)), answers);
        assertEquals(RequestBatcher.MAX_HELD, intake.takeProposals(7).size());
    }

    @Test
    void expiredWhileHeld_isRefusedAndNeverProposed() { // spec LM-1
        intake.hold(command(1, 0));
        intake.hold(command(2, 100));
        assertEquals(1, intake.expireProposals(50, EtcdError.DEADLINE_EXCEEDED));
        assertEquals(Map.of(1L, Outcome.refused(EtcdError.DEADLINE_EXCEEDED)), answers);
        assertEquals(1, intake.takeProposals(7).size());
    }

    @Test
    void readAskedInVain_isAskedAgainInTheSameTerm_otherwiseTheLeaderChanged() { // spec RG-3
        intake.addAgain(read().askedIn(5));
        assertEquals(1, intake.takeReads(5).size());
        intake.add(read());
        intake.addAgain(read().askedIn(5));
        assertEquals(1, intake.takeReads(6).size());
        assertEquals(List.of(EtcdError.LEADER_CHANGED), readRefusals);
    }
}

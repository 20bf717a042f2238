package io.actd.statemachine;

import io.actd.persistence.mvcc.revision.RevisionEvents;
import io.actd.protocol.Outcome;
import io.actd.protocol.api.InternalRaftRequest.CommandCase;
import io.actd.statemachine.lease.LeaseChange;
import io.actd.statemachine.range.DeferredResponse;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The effects of applying one entry.
 *
 * @param requestId 0 if no request waits for the entry
 * @param outcome the result for the local caller that proposed the entry, null if {@code requestId} is 0
 * @param deferred the complete response if it has key-values, which {@code outcome} never contains; otherwise null
 * @param events the changes to the key space, null if the revision did not advance
 * @param leaseChanges for the lessor's timers, in order
 * @param compacted whether a compaction was accepted, whose physical part must now be run
 * @param command {@code COMMAND_NOT_SET} unless a command of the v3 API was run
 */
public record ApplyResult(
        long requestId,
        @Nullable Outcome outcome,
        @Nullable DeferredResponse deferred,
        @Nullable RevisionEvents events,
        List<LeaseChange> leaseChanges,
        boolean compacted,
        CommandCase command) {
    /** The result of an entry that no request waits for and that has no effect outside the state machine. */
    static final ApplyResult NONE = new ApplyResult(0, null, null, null, List.of(), false, CommandCase.COMMAND_NOT_SET);
}

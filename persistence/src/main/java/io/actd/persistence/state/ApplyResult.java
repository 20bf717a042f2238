package io.actd.persistence.state;

import io.actd.persistence.mvcc.RevisionEvents;
import io.actd.protocol.Outcome;
import io.actd.raft.Membership;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The effects of applying one entry.
 *
 * @param requestId id of the request, 0 if no request waits for the entry
 * @param outcome the answer for the caller that proposed it here, null if {@code requestId} is 0
 * @param deferred the complete response if it has key-values, which {@code outcome} never contains; else null
 * @param events changes of the key space, null if its revision did not move
 * @param leaseChanges for the lessor's clock, in order
 * @param membership the membership from now on, null if unchanged
 * @param compacted a compaction was accepted: its physical part is to be run
 * @param op name of the operation as in spec operations.md §8.1, e.g. {@code Put}; empty if it is not counted
 */
public record ApplyResult(
        long requestId,
        @Nullable Outcome outcome,
        @Nullable DeferredResponse deferred,
        @Nullable RevisionEvents events,
        List<LeaseChange> leaseChanges,
        @Nullable Membership membership,
        boolean compacted,
        String op) {}

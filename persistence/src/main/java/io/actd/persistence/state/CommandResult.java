package io.actd.persistence.state;

import com.google.protobuf.Message;
import io.actd.persistence.mvcc.MvccStore;
import io.actd.persistence.mvcc.RevisionEvents;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Outcome;
import io.actd.raft.Membership;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The effects of one command: an {@link ApplyResult} without the request id and operation name. */
record CommandResult(
        Outcome outcome,
        @Nullable DeferredResponse deferred,
        @Nullable RevisionEvents events,
        List<LeaseChange> leaseChanges,
        @Nullable Membership membership,
        boolean compacted) {

    static CommandResult failure(EtcdError error) {
        return new CommandResult(Outcome.failure(error), null, null, List.of(), null, false);
    }

    static CommandResult failure(EtcdError error, String detail) {
        return new CommandResult(new Outcome.Failure(error, detail), null, null, List.of(), null, false);
    }

    static CommandResult success(Message response) {
        return success(response, null);
    }

    static CommandResult success(Message response, @Nullable RevisionEvents events) {
        return new CommandResult(Outcome.success(response), null, events, List.of(), null, false);
    }

    CommandResult with(LeaseChange change) {
        return new CommandResult(outcome, deferred, events, List.of(change), membership, compacted);
    }

    CommandResult with(List<LeaseChange> changes) {
        return new CommandResult(outcome, deferred, events, changes, membership, compacted);
    }

    CommandResult with(@Nullable Membership changed) {
        return new CommandResult(outcome, deferred, events, leaseChanges, changed, compacted);
    }

    /** Defers the response if {@code reads} has key-values that it still lacks. */
    CommandResult with(DeferredResponse.Builder reads, MvccStore store) {
        if (reads.count() == 0 || !(outcome instanceof Outcome.Success(var skeleton))) return this;
        return new CommandResult(outcome, reads.build(store, skeleton), events, leaseChanges, membership, compacted);
    }

    CommandResult withCompaction() {
        return new CommandResult(outcome, deferred, events, leaseChanges, membership, true);
    }

    ApplyResult toApplyResult(long requestId, String op) {
        return new ApplyResult(
                requestId, requestId == 0 ? null : outcome, deferred, events, leaseChanges, membership, compacted, op);
    }
}

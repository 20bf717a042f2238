package io.actd.persistence.state;

import com.google.protobuf.Message;
import io.actd.persistence.mvcc.MvccStore;
import io.actd.persistence.mvcc.RevisionEvents;
import io.actd.protocol.Outcome;
import io.actd.protocol.Refusal;
import io.actd.raft.Membership;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The effects of one command: {@link Applied} without the request and its name. */
record Done(
        Outcome outcome,
        @Nullable DeferredResponse deferred,
        @Nullable RevisionEvents events,
        List<LeaseChange> leaseChanges,
        @Nullable Membership membership,
        boolean compacted) {

    static Done refused(Refusal refusal) {
        return new Done(Outcome.refused(refusal), null, null, List.of(), null, false);
    }

    static Done answered(Message response) {
        return wrote(response, null);
    }

    static Done wrote(Message response, @Nullable RevisionEvents events) {
        return new Done(Outcome.ok(response), null, events, List.of(), null, false);
    }

    Done with(LeaseChange change) {
        return new Done(outcome, deferred, events, List.of(change), membership, compacted);
    }

    Done with(List<LeaseChange> changes) {
        return new Done(outcome, deferred, events, changes, membership, compacted);
    }

    Done with(@Nullable Membership changed) {
        return new Done(outcome, deferred, events, leaseChanges, changed, compacted);
    }

    /** The response still lacks the key-values that {@code reads} names, if it names any. */
    Done with(DeferredResponse.Builder reads, MvccStore store) {
        if (reads.count() == 0 || !(outcome instanceof Outcome.Ok(var skeleton))) return this;
        return new Done(outcome, reads.build(store, skeleton), events, leaseChanges, membership, compacted);
    }

    Done withCompaction() {
        return new Done(outcome, deferred, events, leaseChanges, membership, true);
    }

    Applied by(long requestId, String op) {
        return new Applied(
                requestId, requestId == 0 ? null : outcome, deferred, events, leaseChanges, membership, compacted, op);
    }
}

package io.actd.actors.role;

import io.actd.actors.api.RaftStatus;
import io.actd.protocol.EtcdError;
import io.actd.raft.Membership;

/**
 * Refuses requests that have waited for the request timeout T. One sweep each tick handles all of them, so that no
 * request needs a timer.
 */
final class RequestDeadlines {
    /** A read index that takes longer is counted as slow (spec OP-105). */
    private static final long SLOW_READ_NANOS = 500_000_000;

    private final RaftNodeDependencies parts;
    private final RequestBatcher intake;
    private final ConfChangeQueue changes;
    private final ReadQueue reads;
    private final TimeoutClassifier timeouts;

    RequestDeadlines(RaftNodeDependencies parts, RequestBatcher intake, ConfChangeQueue changes, ReadQueue reads) {
        this.parts = parts;
        this.intake = intake;
        this.changes = changes;
        this.reads = reads;
        this.timeouts = new TimeoutClassifier(
                parts.connections(),
                parts.raft().self(),
                parts.tick().multipliedBy(parts.raft().electionTicks()).toNanos());
    }

    /** The present leader has just become known. */
    void leaderKnown() {
        timeouts.leaderKnown(parts.environment().clock().nanoTime());
    }

    void sweep(RaftStatus status, Membership membership) {
        long now = parts.environment().clock().nanoTime();
        long deadline = now - parts.requestTimeout().toNanos();
        int slowReads = reads.countSlow(now - SLOW_READ_NANOS);
        for (int i = 0; i < slowReads; i++) parts.metrics().slowReadIndex();
        int lateReads = reads.expire(deadline, EtcdError.TIMEOUT) + intake.expireReads(deadline, EtcdError.TIMEOUT);
        for (int i = 0; i < lateReads; i++) parts.metrics().readIndexFailed();
        int proposals = changes.expire(deadline, status.hasLeader() ? EtcdError.TIMEOUT : EtcdError.DEADLINE_EXCEEDED);
        // Proposals that were never handed to the rules will not be applied (spec LM-1). All others still may be.
        if (!status.hasLeader()) proposals += intake.expireProposals(deadline, EtcdError.DEADLINE_EXCEEDED);
        proposals += parts.pending().expire(deadline, asked -> timeouts.of(asked, now, status, membership));
        for (int i = 0; i < proposals; i++) parts.metrics().proposalFailed();
    }
}

package io.actd.actors.role;

import io.actd.actors.api.RaftStatus;
import io.actd.protocol.EtcdError;
import io.actd.raft.Membership;

/**
 * Fails requests that have exceeded the request timeout. One sweep per tick covers all of them, so no request needs a
 * timer.
 */
final class RequestDeadlines {
    /** A read index that takes longer is counted as slow (spec OP-105). */
    private static final long SLOW_READ_NANOS = 500_000_000;

    private final RaftNodeDependencies dependencies;
    private final RequestBatcher batcher;
    private final ConfChangeQueue changes;
    private final ReadQueue reads;
    private final TimeoutClassifier timeouts;

    RequestDeadlines(
            RaftNodeDependencies dependencies, RequestBatcher batcher, ConfChangeQueue changes, ReadQueue reads) {
        this.dependencies = dependencies;
        this.batcher = batcher;
        this.changes = changes;
        this.reads = reads;
        this.timeouts = new TimeoutClassifier(
                dependencies.peers().connections(),
                dependencies.memberId(),
                dependencies.settings().electionTimeout().toNanos());
    }

    /** Records that a new leader has just become known. */
    void onLeaderElected() {
        timeouts.onLeaderElected(dependencies.environment().clock().nanoTime());
    }

    void sweep(RaftStatus status, Membership membership) {
        long now = dependencies.environment().clock().nanoTime();
        long deadline = now - dependencies.settings().requestTimeout().toNanos();
        dependencies.pending().checkDelay(now);
        int slowReads = reads.countSlow(now - SLOW_READ_NANOS);
        for (int i = 0; i < slowReads; i++) dependencies.metrics().slowReadIndex();
        int lateReads = reads.expire(deadline, EtcdError.TIMEOUT) + batcher.expireReads(deadline, EtcdError.TIMEOUT);
        for (int i = 0; i < lateReads; i++) dependencies.metrics().readIndexFailed();
        int proposals = changes.expire(deadline, status.hasLeader() ? EtcdError.TIMEOUT : EtcdError.DEADLINE_EXCEEDED);
        // Proposals that never reached the Raft core will not be applied (spec LM-1). All others still may be.
        if (!status.hasLeader()) proposals += batcher.expireProposals(deadline, EtcdError.DEADLINE_EXCEEDED);
        proposals += dependencies
                .pending()
                .expire(deadline, received -> timeouts.classify(received, now, status, membership));
        for (int i = 0; i < proposals; i++) dependencies.metrics().proposalFailed();
    }
}

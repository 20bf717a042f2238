package io.actd.extensions.standby;

import io.actd.protocol.extension.StandbyState;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The periodic tasks of the leader in the phase FOLLOWING. Users and leases are copied only while the replicator has
 * resumed, which proves that they belong to the same history. Thread-safe.
 */
final class RoutineChecks {
    private final Replicator replicator;

    /** When the hashes were last compared, even if they could not agree. */
    private volatile long comparedUnixMillis;

    // etcd 3.4 does not tell when its users change, so they are copied after each comparison but the first.
    private final AtomicLong comparisons = new AtomicLong();
    private volatile long comparisonsAtLastCopy;

    RoutineChecks(Replicator replicator) {
        this.replicator = replicator;
    }

    /** A standby whose users were outdated serves data again after this. */
    CompletionStage<?> copyUsers(Attempt attempt) {
        if (!replicator.isResumed()) return Stages.done();
        var proposer = attempt.newProposer();
        boolean wereOutdated = proposer.state.getUsersOutdated();
        long compared = comparisons.get();
        boolean isDue = wereOutdated || compared > comparisonsAtLastCopy;
        return attempt.source
                .onAnyMember(from -> new Poller(attempt, from, proposer).copyUsers(isDue))
                .thenRun(() -> comparisonsAtLastCopy = compared)
                .thenCompose(done -> wereOutdated
                        ? proposer.commit(StandbyState.newBuilder().setUsersOutdated(false))
                        : Stages.done());
    }

    CompletionStage<?> poll(Attempt attempt) {
        if (!replicator.isResumed()) return Stages.done();
        var proposer = attempt.newProposer();
        return attempt.source.onAnyMember(from -> new Poller(attempt, from, proposer).copyCompactionAndLeases());
    }

    CompletionStage<?> verifyIfDue(Attempt attempt) {
        var member = attempt.member;
        var proposer = attempt.newProposer();
        long now = member.environment.clock().epochMillis();
        long last = Math.max(comparedUnixMillis, proposer.state.getVerifiedUnixMillis());
        if (Math.abs(now - last) < member.settings.hashInterval().toMillis()) return Stages.done();
        return new Verifier(attempt, proposer).verify().thenRun(() -> {
            comparedUnixMillis = now;
            if (last != 0) comparisons.incrementAndGet();
        });
    }
}

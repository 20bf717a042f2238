package io.actd.extensions.standby;

import io.actd.protocol.extension.StandbyState;
import java.util.concurrent.CompletionStage;

/**
 * The periodic tasks of the leader in the phase FOLLOWING. Users and leases are copied only while the replicator has
 * resumed, which proves that they belong to the same history. Thread-safe.
 */
final class RoutineChecks {
    private final Replicator replicator;

    /** When the hashes were last compared, even if they could not agree. */
    private volatile long comparedUnixMillis;

    RoutineChecks(Replicator replicator) {
        this.replicator = replicator;
    }

    /** Copies changed users each second, and at once if something waits for them. Runs until it fails. */
    CompletionStage<?> followUsers(Attempt attempt) {
        var users = attempt.member.sourceUsers;
        return attempt.repeat(() -> {
            users.onCopying();
            return copyUsers(attempt)
                    .thenRun(attempt::reportProgress)
                    .thenCompose(copied -> attempt.await(StandbyTask.MIN_PAUSE, users::hasSeenChange))
                    .thenApply(hasChanged -> true);
        });
    }

    /** A standby whose users were outdated serves data again after this. */
    private CompletionStage<?> copyUsers(Attempt attempt) {
        if (!replicator.isResumed()) return Stages.done();
        var proposer = attempt.newProposer();
        boolean wereOutdated = proposer.state.getUsersOutdated();
        return attempt.source
                .onAnyMember(from -> new Poller(attempt, from, proposer).copyUsers(wereOutdated))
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
        return new Verifier(attempt, proposer).verify().thenRun(() -> comparedUnixMillis = now);
    }
}

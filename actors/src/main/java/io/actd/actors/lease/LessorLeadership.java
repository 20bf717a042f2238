package io.actd.actors.lease;

import io.actd.actors.api.ReadApi;
import io.actd.persistence.environment.Clock;
import io.actd.protocol.EtcdError;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The {@link Lessor}'s state for one term of leadership: whether that leadership is confirmed, and the expiry queue.
 * Leadership is confirmed by a linearizable read, after the promotion and again after each stall of the process
 * (spec L-13). Confined to the lessor.
 */
final class LessorLeadership {
    private final ReadApi member;
    private final LeaseProposer proposer;
    private final LessorSettings settings;
    private final Clock clock;
    private final long originNanos;

    /** The term in which the lessor was restarted as leader, or 0. Its earlier proposals may not be applied yet. */
    private long restartedInTerm;

    private long term;
    private @Nullable LeaseExpiryQueue leases;
    private boolean confirmed;

    /** Identifies the confirmation in flight, also across restarts of the lessor; null if there is none. */
    private @Nullable Object attempt;

    private long lastActiveMillis;

    LessorLeadership(ReadApi member, LeaseProposer proposer, LessorSettings settings, Clock clock) {
        this.member = member;
        this.proposer = proposer;
        this.settings = settings;
        this.clock = clock;
        this.originNanos = clock.nanoTime();
    }

    /** Returns the term in which this member leads; 0 on a follower. */
    long term() {
        return term;
    }

    boolean isLeader() {
        return term != 0;
    }

    /** Returns true if leadership was confirmed and the process has not stalled since. */
    boolean isConfirmed() {
        return confirmed;
    }

    /** Returns the expiry queue; null until leadership has been confirmed once in this term. */
    @Nullable
    LeaseExpiryQueue leases() {
        return leases;
    }

    /** Returns the current time on the expiry queue's scale. */
    long nowMillis() {
        return (clock.nanoTime() - originNanos) / 1_000_000;
    }

    /** Resumes leadership after a restart of the lessor, for which the Raft role does not repeat its promotion. */
    void recover() {
        var status = member.status();
        if (!status.isLeader()) return;
        restartedInTerm = status.term();
        promote(status.term());
    }

    void promote(long newTerm) {
        term = newTerm;
        confirm();
    }

    void demote() {
        term = 0;
        confirmed = false;
        attempt = null;
        leases = null;
    }

    /**
     * Starts to confirm that this member leads and, unless it already has the expiry queue, that it has applied
     * everything committed. One attempt at a time.
     */
    void confirm() {
        confirmed = false;
        if (attempt != null) return;
        var started = new Object();
        attempt = started;
        Function<@Nullable EtcdError, Lessor.Command> checked = error -> new Lessor.LeadershipChecked(started, error);
        if (leases != null) proposer.whenApplied(List.of(), checked);
        else if (term == restartedInTerm) proposer.whenProposalsApplied(term, checked);
        else proposer.whenApplied(checked);
    }

    /** Records the result of {@link #confirm}. Returns false, and ignores it, if it belongs to an earlier attempt. */
    boolean complete(Lessor.LeadershipChecked result) {
        if (result.attempt() != attempt) return false;
        attempt = null;
        if (result.error() != null) return true;
        confirmed = true;
        lastActiveMillis = nowMillis();
        if (leases == null) {
            leases = LeaseExpiryQueue.forNewLeader(
                    member.state().leases().all(),
                    nowMillis(),
                    settings.electionTimeoutMillis(),
                    settings.checkpointMillis());
        }
        return true;
    }

    /**
     * Confirms leadership again after a stall, before the lessor serves a request or revokes a lease: the peers may have
     * elected a new leader while this process was paused (spec L-13, track record L1).
     */
    void detectStall() {
        long now = nowMillis();
        if (confirmed && now - lastActiveMillis > settings.stallMillis()) confirm();
        lastActiveMillis = now;
    }
}

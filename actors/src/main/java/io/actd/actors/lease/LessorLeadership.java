package io.actd.actors.lease;

import com.google.common.collect.MapMaker;
import io.actd.actors.api.ReadApi;
import io.actd.actors.api.ReadTask.Origin;
import io.actd.persistence.environment.Clock;
import io.actd.protocol.EtcdError;
import io.actd.statemachine.lease.LeaseChange;
import io.actd.statemachine.lease.LeaseTable.LeaseInfo;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The {@link Lessor}'s state for one term of leadership: whether that leadership is confirmed, and the expiry queue.
 * Leadership is confirmed by a linearizable read, after the promotion and again after each stall of the process (spec
 * L-13). On every member, it also times the checkpoints, for a later promotion. Confined to the lessor.
 */
final class LessorLeadership {
    private final ReadApi member;
    private final LeaseProposer proposer;
    private final LessorSettings settings;
    private final Clock clock;
    private final LeaseClock leaseClock;

    /**
     * When the checkpointed TTL of a lease ends. The keys are weak and compared by identity, so an entry is void as
     * soon as a renewal, a revocation or a snapshot replaces the lease's record, even before the lessor learns of it.
     */
    private final Map<LeaseInfo, Long> checkpointDeadlines =
            new MapMaker().weakKeys().makeMap();

    /** The term in which the lessor was restarted as leader, or 0. Its earlier proposals may not be applied yet. */
    private long restartedInTerm;

    private long term;
    private long promotedAt;
    private @Nullable LeaseExpiryQueue leases;
    private boolean confirmed;

    /** Identifies the confirmation in flight, also across restarts of the lessor; null if there is none. */
    private @Nullable Object attempt;

    private long lastActiveNanos;

    LessorLeadership(ReadApi member, LeaseProposer proposer, LessorSettings settings, Clock clock) {
        this.member = member;
        this.proposer = proposer;
        this.settings = settings;
        this.clock = clock;
        this.leaseClock = new LeaseClock(member, clock, settings.tick());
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
        return leaseClock.nowMillis();
    }

    /**
     * Records the deadline that an applied checkpoint implies. An earlier checkpoint still holds if no renewal has
     * cleared it, so the rounding to seconds does not add up.
     */
    void onCheckpointed(LeaseChange.Checkpointed change) {
        long deadline = nowMillis() + 1 + change.after().remainingSeconds() * 1000;
        Long earlier = checkpointDeadlines.remove(change.before());
        checkpointDeadlines.put(change.after(), earlier == null ? deadline : Math.min(earlier, deadline));
    }

    /** Returns the most that earlier leaders can have promised beyond the promotion; negative if that has passed. */
    private long remainingMillis(LeaseInfo lease) {
        long seconds = lease.remainingSeconds() > 0 ? lease.remainingSeconds() : lease.ttlSeconds();
        return Math.min(seconds * 1000, checkpointDeadlines.getOrDefault(lease, Long.MAX_VALUE) - promotedAt);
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
        promotedAt = nowMillis();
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
        if (leases != null) proposer.whenApplied(List.of(), Origin.LOCAL, checked);
        else if (term == restartedInTerm) proposer.whenProposalsApplied(term, checked);
        else proposer.whenApplied(null, Origin.LOCAL, checked);
    }

    /** Records the result of {@link #confirm}. Returns false, and ignores it, if it belongs to an earlier attempt. */
    @SuppressWarnings("ReferenceEquality")
    boolean complete(Lessor.LeadershipChecked result) {
        if (result.attempt() != attempt) return false;
        attempt = null;
        if (result.error() != null) return true;
        confirmed = true;
        lastActiveNanos = clock.nanoTime();
        if (leases == null) {
            leases = LeaseExpiryQueue.forNewLeader(
                    member.state().leases().all(),
                    this::remainingMillis,
                    nowMillis(),
                    settings.electionTimeoutMillis(),
                    settings.checkpointMillis());
            leases.scheduleFirstCheckpoints(nowMillis(), leaseClock.previousTermMillis(), term);
        }
        return true;
    }

    /**
     * Confirms leadership again after a stall, before the lessor serves a request or revokes a lease: the peers may
     * have elected a new leader while this process was paused (spec L-13, track record L1).
     */
    void detectStall() {
        long now = clock.nanoTime();
        if (confirmed && now - lastActiveNanos > settings.stallMillis() * 1_000_000) confirm();
        lastActiveNanos = now;
    }
}

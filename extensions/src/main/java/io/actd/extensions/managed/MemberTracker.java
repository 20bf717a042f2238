package io.actd.extensions.managed;

import io.actd.actors.member.MemberApi;
import io.actd.extensions.managed.MemberView.Flag;
import io.actd.persistence.environment.Clock;
import io.actd.protocol.extension.ManagedMembership;
import io.actd.protocol.extension.MemberStatus;
import io.actd.protocol.extension.MembershipEvent;
import io.actd.raft.Membership;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Measures, during one term of this leader, for how long each member has been silent or stable. Not thread-safe. */
final class MemberTracker {
    /** A member is silent after this many election timeouts without a Raft response. */
    private static final int SILENCE_TIMEOUTS = 2;

    /** Failures that are older no longer count against a member. */
    private static final Duration FAILURE_RETENTION = Duration.ofDays(1);

    private record Commit(long nanos, long index) {}

    /** The last times at which a member was seen to be so. */
    private static final class Times {
        long responsiveNanos;
        long unstableNanos;

        Times(long nanos) {
            responsiveNanos = nanos;
            unstableNanos = nanos;
        }
    }

    final long term;
    private final MemberApi member;
    private final Clock clock;
    private final Duration electionTimeout;
    private final Map<Long, Times> times = new HashMap<>();
    private final Deque<Commit> commits = new ArrayDeque<>();
    private final long startNanos;

    private Membership membership = Membership.EMPTY;
    /** An index that includes the entry which led to {@link #membership}. */
    private long membershipIndex;

    MemberTracker(long term, MemberApi member, Clock clock, Duration electionTimeout) {
        this.term = term;
        this.member = member;
        this.clock = clock;
        this.electionTimeout = electionTimeout;
        this.startNanos = clock.nanoTime();
    }

    /**
     * Samples the commit index, and returns what it was about an election timeout ago. A member that has this index is
     * caught up.
     */
    long sampleCommitIndex() {
        long now = clock.nanoTime();
        commits.removeIf(commit -> now - commit.nanos() > electionTimeout.toNanos());
        commits.add(new Commit(now, member.status().commitIndex()));
        return commits.getFirst().index();
    }

    /** Returns whether all live members have had the time to respond to this leader. */
    boolean hasHeardAll() {
        return clock.nanoTime() - startNanos >= electionTimeout.toNanos();
    }

    /**
     * Records the statuses of all members, and returns the resulting view.
     *
     * @param index the result of {@link #sampleCommitIndex} before the statuses were requested
     * @param replicated the members whose logs have that index
     */
    ClusterView observe(
            ManagedMembership managed,
            List<MemberStatus> statuses,
            long index,
            Set<Long> replicated,
            boolean transferFailed) {
        var applied = member.state().membership();
        if (!applied.equals(membership)) membershipIndex = member.status().commitIndex();
        membership = applied;
        times.keySet().removeIf(id -> !applied.contains(id));
        var views = new ArrayList<MemberView>();
        for (var status : statuses) {
            boolean caughtUp = status.getAppliedIndex() >= index
                    && replicated.contains(status.getMember().getID());
            views.add(observe(managed, status, caughtUp));
        }
        var settings = managed.getSettings();

        return new ClusterView(
                settings,
                member.memberId(),
                views,
                member.voters().successors(),
                managed.getMovingFrom(),
                transferFailed,
                electionTimeout);
    }

    private MemberView observe(ManagedMembership managed, MemberStatus status, boolean caughtUp) {
        long now = clock.nanoTime();
        long id = status.getMember().getID();
        var name = status.getMember().getName();
        var seen = times.computeIfAbsent(id, added -> new Times(now));
        long sinceResponse = id == member.memberId() ? 0 : member.connections().nanosSinceHeartbeatResponse(id);
        if (sinceResponse < now - seen.responsiveNanos) seen.responsiveNanos = now - sinceResponse;
        boolean silent = sinceResponse > SILENCE_TIMEOUTS * electionTimeout.toNanos();
        boolean reported = MemberApi.hasResponded(status);
        boolean unfit = status.getStopping() || !status.getProblem().isEmpty() || !status.getManaged();
        boolean down = silent || !status.getReachable();
        if (down || (reported && unfit)) seen.unstableNanos = now;

        var flags = flagsFromLeader(managed, id, name);
        flags.addAll(flagsFromReport(status));
        if (reported && !silent) flags.add(Flag.RESPONDING);
        if (down) flags.add(Flag.DOWN);
        if (caughtUp) flags.add(Flag.CAUGHT_UP);
        return new MemberView(
                id,
                name,
                managed.getZonesOrDefault(id, ""),
                flags,
                Duration.ofNanos(silent ? now - seen.responsiveNanos : 0),
                Duration.ofNanos(now - seen.unstableNanos),
                failures(managed, name));
    }

    /** Returns what this leader knows about a member without asking it. */
    private EnumSet<Flag> flagsFromLeader(ManagedMembership managed, long id, String name) {
        var flags = EnumSet.noneOf(Flag.class);
        if (membership.isVoter(id)) flags.add(Flag.VOTER);
        if (member.voters().isSlow(id)) flags.add(Flag.SLOW);
        if (managed.getDrainedList().contains(name)) flags.add(Flag.DRAINING);
        if (ManagedTable.replacesLostDisk(managed, id)) flags.add(Flag.REPLACES_LOST_DISK);
        if (member.reachability().isReachable(id)) flags.add(Flag.REACHABLE);
        if (member.reachability().isOutdated(id)) flags.add(Flag.OUTDATED);
        return flags;
    }

    /** Returns what a member has reported about itself. */
    private EnumSet<Flag> flagsFromReport(MemberStatus status) {
        var flags = EnumSet.noneOf(Flag.class);
        if (status.getAppliedIndex() >= membershipIndex) flags.add(Flag.KNOWS_MEMBERSHIP);
        if (status.getStarting()) flags.add(Flag.STARTING);
        if (status.getStopping()) flags.add(Flag.STOPPING);
        if (status.getAwaitsHandover()) flags.add(Flag.WAITING_TO_STOP);
        return flags;
    }

    private int failures(ManagedMembership managed, String name) {
        long sinceMillis = clock.epochMillis() - FAILURE_RETENTION.toMillis();
        return (int) managed.getEventsList().stream()
                .filter(event -> event.getAction() == MembershipEvent.Action.DEMOTE
                        && event.getCause() == MembershipEvent.Cause.SILENT)
                .filter(event -> event.getName().equals(name) && event.getUnixMillis() > sinceMillis)
                .count();
    }
}

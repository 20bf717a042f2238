package io.actd.extensions.managed;

import io.actd.actors.member.MemberApi;
import io.actd.protocol.extension.MemberStatus;
import io.actd.raft.Membership;
import java.time.Duration;
import java.util.List;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.AbstractMatchingBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;

/**
 * Keeps a stopping voter running while the quorum needs it and the leader can move votes to replicas, and then stops
 * itself.
 *
 * <p>The member must already report that it is stopping. Of two voters that stop together, at least one then sees the
 * other's report.
 *
 * <p>Limits: gives up after {@link #TIMEOUT}. On failure: stopped.
 */
final class VoteHandover extends AbstractMatchingBehavior<VoteHandover.Command> {
    sealed interface Command {}

    private record Polled(Membership membership, List<MemberStatus> statuses) implements Command {}

    private enum Timer implements Command {
        POLL,
        GIVE_UP
    }

    /** Leaves time for the rest of the shutdown within Kubernetes' default termination period of 30 s. */
    private static final Duration TIMEOUT = Duration.ofSeconds(15);

    private final TimerScheduler<Command> timers;
    private final MemberApi member;
    private final Duration interval;
    private final Runnable requestHandover;
    /** A voter that has not applied this index may be unable to commit. */
    private final long startIndex;

    private int rounds;
    private int failedRounds;

    private VoteHandover(
            ActorContext<Command> context,
            TimerScheduler<Command> timers,
            MemberApi member,
            Duration interval,
            Runnable requestHandover) {
        super(context);
        context.setLoggerName(VoteHandover.class); // otherwise the logger is named after the timer scheduler
        this.timers = timers;
        this.member = member;
        this.interval = interval;
        this.startIndex = member.state().appliedIndex();
        this.requestHandover = requestHandover;
    }

    /** Creates the behavior, which runs {@code requestHandover} if the leader is to move votes. */
    static Behavior<Command> create(MemberApi member, Duration electionTimeout, Runnable requestHandover) {
        return Behaviors.setup(context -> Behaviors.withTimers(timers -> {
            timers.startSingleTimer(Timer.GIVE_UP, TIMEOUT);
            return new VoteHandover(
                            context,
                            timers,
                            member,
                            electionTimeout.dividedBy(MembershipManager.ROUNDS_PER_ELECTION_TIMEOUT),
                            requestHandover)
                    .poll();
        }));
    }

    @Override
    public Behavior<Command> onMessage(Command command) {
        return switch (command) {
            case Timer.POLL -> poll();
            case Timer.GIVE_UP -> giveUp("its vote was not moved in time");
            // The first round may share requests that were sent before this member began to stop.
            case Polled polled -> ++rounds == 1 ? poll() : onPolled(polled);
        };
    }

    private Behavior<Command> poll() {
        var self = getContext().getSelf();
        var membership = member.state().membership();
        member.statuses().thenAccept(statuses -> self.tell(new Polled(membership, statuses)));
        return this;
    }

    private Behavior<Command> onPolled(Polled polled) {
        var membership = polled.membership();
        if (!membership.equals(member.state().membership())) return poll();
        if (!membership.isVoter(member.memberId())) return Behaviors.stopped();
        var connected =
                polled.statuses().stream().filter(MemberStatus::getReachable).toList();
        var voters = connected.stream()
                .filter(status -> membership.isVoter(status.getMember().getID()))
                .toList();
        if (voters.stream()
                        .filter(status -> status.getAppliedIndex() >= startIndex && !status.getStopping())
                        .count()
                >= membership.quorum()) {
            return Behaviors.stopped();
        }
        var settings = ManagedTable.of(member).get().getSettings();
        long staying =
                connected.stream().filter(status -> !status.getStopping()).count();
        if (settings.getPaused()) return giveUp("managed membership is paused");
        if (voters.size() < membership.quorum() || staying <= settings.getVoters() / 2) {
            return giveUp("too few other members are running");
        }
        // Not at once: a peer may only have been slow to respond, or the whole cluster may be about to stop.
        if (++failedRounds == MembershipManager.ROUNDS_PER_ELECTION_TIMEOUT) {
            getContext().getLog().info("the quorum needs this member; waiting for votes to move before it stops");
            requestHandover.run();
        }
        timers.startSingleTimer(Timer.POLL, interval);
        return this;
    }

    private Behavior<Command> giveUp(String reason) {
        getContext().getLog().warn("the cluster has no quorum without this member, which stops anyway: {}", reason);
        return Behaviors.stopped();
    }
}

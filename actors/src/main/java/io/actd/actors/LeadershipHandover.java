package io.actd.actors;

import io.actd.actors.api.MemberEvent.TransferReason;
import io.actd.actors.health.Verdict.Handover;
import io.actd.actors.member.MemberConfig;
import io.actd.actors.member.Voters;
import io.actd.actors.supervision.AbstractTimerBehavior;
import io.actd.protocol.Outcome;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Set;
import java.util.TreeSet;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Transfers the leadership away from a member that is unfit or about to stop (spec OP-62), and then stops itself.
 *
 * <p>It prefers the best successor of the {@link Voters}. Writes wait during a transfer, so it begins only once that
 * voter has the entries that were committed at the start. After half an election timeout, any voter that has them will
 * do. If a transfer fails, the next voter is tried.
 *
 * <p>Limits: gives up after two election timeouts. On failure: stopped, like after a failed transfer.
 */
final class LeadershipHandover extends AbstractTimerBehavior<LeadershipHandover.Command> {
    private static final Logger log = LoggerFactory.getLogger(LeadershipHandover.class);

    sealed interface Command {}

    private record Progress(Set<Long> caughtUp) implements Command {}

    private record TransferEnded(long transferee, Outcome outcome) implements Command {}

    private enum Timer implements Command {
        POLL,
        STOP_PREFERRING,
        GIVE_UP
    }

    private static final Duration POLL_INTERVAL = Duration.ofMillis(10);

    private final MemberFacade member;
    private final TransferReason reason;
    private final long commitIndex;

    /** The voters that may take over, except those to which a transfer has failed. */
    private final Set<Long> candidates;

    private boolean preferBest = true;

    private LeadershipHandover(
            ActorContext<Command> context, TimerScheduler<Command> timers, MemberFacade member, Handover handover) {
        super(context, timers);
        this.reason = handover.reason();
        this.member = member;

        this.commitIndex = member.status().commitIndex();
        this.candidates = new TreeSet<>(handover.candidates());
    }

    static Behavior<Command> create(MemberFacade member, MemberConfig config, Handover handover) {
        var electionTimeout = config.electionTimeout();
        return setup((context, timers) -> {
            timers.startSingleTimer(Timer.STOP_PREFERRING, electionTimeout.dividedBy(2));
            timers.startSingleTimer(Timer.GIVE_UP, electionTimeout.multipliedBy(2));
            context.getSelf().tell(Timer.POLL);
            return new LeadershipHandover(context, timers, member, handover);
        });
    }

    @Override
    public Behavior<Command> onMessage(Command command) {
        return switch (command) {
            case Timer.POLL -> poll();
            case Timer.STOP_PREFERRING -> stopPreferring();
            case Timer.GIVE_UP -> giveUp("no other voter took over in time");
            case Progress progress -> onProgress(progress.caughtUp());
            case TransferEnded ended -> onTransferEnded(ended);
        };
    }

    private Behavior<Command> poll() {
        if (!member.status().isLeader()) return Behaviors.stopped();
        var self = getContext().getSelf();
        member.findMembersWithEntry(commitIndex).thenAccept(caughtUp -> self.tell(new Progress(caughtUp)));
        return this;
    }

    private Behavior<Command> stopPreferring() {
        preferBest = false;
        return this;
    }

    private Behavior<Command> giveUp(String cause) {
        log.warn("leadership transfer failed: {}", cause);
        return Behaviors.stopped();
    }

    private Behavior<Command> onProgress(Set<Long> caughtUp) {
        var eligible = new ArrayList<>(member.voters().successors());
        eligible.retainAll(candidates);
        if (eligible.isEmpty()) return giveUp("no other voter is connected");
        if (!preferBest) eligible.retainAll(caughtUp);
        long transferee = eligible.isEmpty() ? 0 : eligible.getFirst();
        var self = getContext().getSelf();
        if (caughtUp.contains(transferee)) {
            member.transferLeadership(transferee, reason, outcome -> self.tell(new TransferEnded(transferee, outcome)));
        } else {
            timers.startSingleTimer(Timer.POLL, POLL_INTERVAL);
        }
        return this;
    }

    private Behavior<Command> onTransferEnded(TransferEnded ended) {
        if (ended.outcome() instanceof Outcome.Failure failure) {
            log.warn("leadership transfer failed: {}", failure.error().text());
            candidates.remove(ended.transferee());
            return poll();
        }
        log.atInfo()
                .addKeyValue("new-leader-member-id", Long.toHexString(ended.transferee()))
                .log("leadership transfer finished");
        return Behaviors.stopped();
    }
}

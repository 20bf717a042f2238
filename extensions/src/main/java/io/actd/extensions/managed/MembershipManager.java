package io.actd.extensions.managed;

import io.actd.actors.api.MemberChange;
import io.actd.actors.api.MemberEvent.TransferReason;
import io.actd.actors.member.MemberApi;
import io.actd.persistence.environment.Clock;
import io.actd.protocol.Feature;
import io.actd.protocol.Outcome;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.ManagedChange;
import io.actd.protocol.api.ManagedUpdate;
import io.actd.protocol.extension.ManagedMembership;
import io.actd.protocol.extension.MemberStatus;
import io.actd.protocol.extension.MembershipEvent;
import io.actd.protocol.extension.MembershipSettings;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.AbstractMatchingBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.jspecify.annotations.Nullable;

/**
 * Supervises the other members while this one leads. In each round it asks them for their status, and carries out one
 * decision of the {@link MembershipPolicy}. On every member, it logs and counts the changes as they are applied.
 *
 * <p>Senders: its timer, and Pekko Cluster's events. Limits: one round at a time. On failure: restarted, which restarts
 * the grace periods.
 */
final class MembershipManager extends AbstractMatchingBehavior<MembershipManager.Command> {
    sealed interface Command {}

    /** Pekko Cluster has found or lost a process. */
    enum ReachabilityChanged implements Command {
        INSTANCE
    }

    private enum Tick implements Command {
        INSTANCE
    }

    /** The applied state before the members were asked, and their responses; see {@link MemberTracker#observe}. */
    private record Polled(
            MemberTracker tracker,
            ManagedMembership managed,
            List<MemberStatus> statuses,
            long index,
            Set<Long> replicated)
            implements Command {}

    private record Completed(MemberTracker tracker, MembershipEvent event, Outcome outcome) implements Command {}

    static final int ROUNDS_PER_ELECTION_TIMEOUT = 4;

    private final ActorRef<Command> self;
    private final TimerScheduler<Command> timers;
    private final MemberApi member;
    private final Duration electionTimeout;

    /** The settings in the flags; null if this member runs without {@code --voters}. */
    private final @Nullable MembershipSettings flags;

    private final Clock clock;
    private final EventReporter reporter;

    /** Null unless this member leads. */
    private @Nullable MemberTracker tracker;

    private boolean inRound;

    /** Outlives the term, because a failed transfer may cause an election. */
    private @Nullable Long transferFailedNanos;

    private MembershipManager(
            ActorContext<Command> context,
            TimerScheduler<Command> timers,
            MemberApi member,
            Duration electionTimeout,
            ManagedController controller) {
        super(context);
        context.setLoggerName(MembershipManager.class); // otherwise the logger is named after the timer scheduler
        this.self = context.getSelf();
        this.member = member;
        this.electionTimeout = electionTimeout;
        this.flags = controller.flags();
        this.clock = member.state().current().clock();
        this.reporter = new EventReporter(controller.onEvent(), clock.epochMillis());
        this.timers = timers;
        scheduleTick();
    }

    static Behavior<Command> create(MemberApi member, Duration electionTimeout, ManagedController controller) {
        return Behaviors.setup(context -> Behaviors.withTimers(
                timers -> new MembershipManager(context, timers, member, electionTimeout, controller)));
    }

    @Override
    public Behavior<Command> onMessage(Command command) {
        switch (command) {
            case Tick tick -> {
                poll();
                scheduleTick();
            }
            case ReachabilityChanged changed -> poll();
            case Polled polled -> onPolled(polled);
            case Completed completed -> onCompleted(completed);
        }
        return this;
    }

    /** Schedules the next tick. With manual membership, a tick only checks whether the cluster has become managed. */
    private void scheduleTick() {
        boolean manual = flags == null && !ManagedTable.of(member).get().hasSettings();
        timers.startSingleTimer(Tick.INSTANCE, electionTimeout.dividedBy(manual ? 1 : ROUNDS_PER_ELECTION_TIMEOUT));
    }

    private void poll() {
        var cluster = member.state().members();
        // This is read before the members, so that a concurrent change makes its version outdated.
        var managed = ManagedTable.of(member).get();
        reporter.report(managed);
        var status = member.status();
        boolean manual = flags == null && !managed.hasSettings();
        if (manual || !status.isLeader() || !cluster.allows(Feature.EXTENSIONS)) {
            tracker = null;
            return;
        }
        if (tracker == null || tracker.term != status.term()) {
            tracker = new MemberTracker(status.term(), member, clock, electionTimeout);
        } else if (inRound) {
            return;
        }
        inRound = true;
        var current = tracker;
        long index = current.sampleCommitIndex();
        member.statuses().thenAccept(statuses -> member.findMembersWithEntry(index)
                .thenAccept(replicated -> self.tell(new Polled(current, managed, statuses, index, replicated))));
    }

    private void onPolled(Polled polled) {
        var current = polled.tracker();
        if (current != tracker) return;
        boolean transferFailed = transferFailedNanos != null
                && Duration.ofNanos(clock.nanoTime() - transferFailedNanos).toMillis()
                        < polled.managed().getSettings().getVoterGraceMillis();
        var view = current.observe(
                polled.managed(), polled.statuses(), polled.index(), polled.replicated(), transferFailed);
        var update = modeUpdate(polled).or(() -> zoneUpdate(polled));
        if (update.isPresent()) {
            member.proposeInternal(
                    command(update.get()),
                    current.term,
                    outcome -> self.tell(new Completed(current, MembershipEvent.getDefaultInstance(), outcome)));
            return;
        }
        inRound = false;
        if (polled.managed().hasSettings() && current.hasHeardAll()) {
            MembershipPolicy.decide(view).ifPresent(decision -> execute(decision, polled));
        }
    }

    /**
     * Returns the update that turns managed membership on or off, if one is due. The membership becomes managed once
     * the flags of all live members say so, and manual again once those of all members do.
     */
    private Optional<ManagedUpdate.Builder> modeUpdate(Polled polled) {
        boolean enabled = polled.managed().hasSettings();
        boolean skipsAbsent =
                !enabled && polled.tracker().hasHeardAll(); // or a member that dies at once would never be replaced
        Predicate<MemberStatus> agrees = status ->
                MemberApi.hasResponded(status) ? status.getManaged() != enabled : skipsAbsent && !status.getReachable();
        if (!polled.statuses().stream().allMatch(agrees)) return Optional.empty();
        return Optional.of(
                flags == null
                        ? ManagedUpdate.newBuilder().setDisable(true)
                        : ManagedUpdate.newBuilder().setEnable(flags));
    }

    /**
     * Returns an update for the first member whose recorded zone is out of date, if there is one. A member's own report
     * takes precedence. Pekko Cluster supplies the zone of one that has never reported to a leader.
     */
    private Optional<ManagedUpdate.Builder> zoneUpdate(Polled polled) {
        if (!polled.managed().hasSettings()) return Optional.empty();
        for (var status : polled.statuses()) {
            long id = status.getMember().getID();
            var recorded = polled.managed().getZonesOrDefault(id, "");
            var otherwise = polled.managed().containsZones(id)
                    ? recorded
                    : member.reachability().zoneOf(id);
            var zone = MemberApi.hasResponded(status) ? status.getZone() : otherwise;
            if (!zone.equals(recorded) && ManagedCommands.isZone(zone)) {
                return Optional.of(ManagedUpdate.newBuilder().setMemberId(id).setZone(zone));
            }
        }
        return Optional.empty();
    }

    private void execute(MembershipPolicy.Decision decision, Polled polled) {
        inRound = true;
        var event = MembershipEvent.newBuilder()
                .setUnixMillis(clock.epochMillis())
                .setAction(decision.action())
                .setCause(decision.cause())
                .setMemberId(decision.member().id())
                .setName(decision.member().name())
                .setReason(decision.reason())
                .build();
        Consumer<Outcome> completed = outcome -> self.tell(new Completed(polled.tracker(), event, outcome));
        if (decision.action() == MembershipEvent.Action.TRANSFER_LEADERSHIP) {
            member.transferLeadership(event.getMemberId(), TransferReason.PLACEMENT, completed::accept);
            return;
        }
        var change = ManagedChange.newBuilder()
                .setVersion(polled.managed().getVersion())
                .setEvent(event)
                .setMovingFrom(decision.movingFrom());
        member.changeMembers(
                new MemberChange.Automatic(ManagedChanges.of(change.build()), polled.tracker().term),
                completed::accept);
    }

    private void onCompleted(Completed completed) {
        if (completed.tracker() == tracker) inRound = false;
        var event = completed.event();
        boolean transfer = event.getAction() == MembershipEvent.Action.TRANSFER_LEADERSHIP;
        if (completed.outcome() instanceof Outcome.Failure failure) {
            if (transfer) transferFailedNanos = clock.nanoTime();
            getContext()
                    .getLog()
                    .atInfo()
                    .addKeyValue("error", failure.error().text())
                    .log("a membership change has failed; deciding again");
        } else if (transfer) {
            member.proposeInternal(command(ManagedUpdate.newBuilder().setEvent(event)), 0, outcome -> {});
        } else {
            poll(); // the second step of a move follows at once
        }
    }

    private InternalRaftRequest.Builder command(ManagedUpdate.Builder update) {
        return InternalRaftRequest.newBuilder()
                .setUnixMillis(clock.epochMillis())
                .setManagedUpdate(update);
    }
}

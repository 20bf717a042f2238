package io.actd.actors.maintenance;

import com.google.common.collect.Comparators;
import io.actd.actors.member.MemberApi;
import io.actd.actors.member.MemberConfig;
import io.actd.actors.member.MemberConfig.AutoCompaction;
import io.actd.persistence.environment.Clock;
import io.actd.persistence.environment.Environment;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Outcome;
import io.actd.protocol.api.CompactionRequest;
import io.actd.protocol.api.InternalRaftRequest;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.AbstractMatchingBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Proposes compactions automatically on the leader (spec C-7, OP-93). It retains either a number of revisions,
 * compacting every five minutes, or the revisions of one retention period. A follower only samples the revision.
 *
 * <p>Sender: its own timer.
 *
 * <p>Limits: one proposal at a time; the samples of one retention period.
 *
 * <p>On failure: restarted. The samples are lost, so the next periodic compaction runs one retention period later.
 */
public final class AutoCompactor extends AbstractMatchingBehavior<AutoCompactor.Command> {
    private static final Logger log = LoggerFactory.getLogger(AutoCompactor.class);

    /** Messages to this actor. */
    public sealed interface Command {}

    private record Tick() implements Command {}

    private record Completed(long revision, Outcome outcome) implements Command {}

    private static final Duration FIRST_TICK = Duration.ofSeconds(1);
    private static final Duration REVISION_INTERVAL = Duration.ofMinutes(5);
    private static final Duration MAX_PERIOD = Duration.ofHours(1);
    private static final int TICKS_PER_PERIOD = 10;

    /**
     * When to compact, and to which revision: the one that the store had {@code retainedTicks} ago, less
     * {@code retainedRevisions}.
     *
     * @param periodTicks the ticks between two compactions; a failed one is repeated at the next tick
     */
    private record Schedule(String mode, Duration tick, int periodTicks, int retainedTicks, long retainedRevisions) {
        /**
         * Returns a schedule that compacts every min(retention, 1 h). The ticks are rounded up, to keep a little more
         * history rather than less.
         */
        static Schedule periodic(Duration retention) {
            var tick = Comparators.min(retention, MAX_PERIOD).dividedBy(TICKS_PER_PERIOD);
            int retainedTicks = Math.toIntExact(Math.ceilDiv(retention.toNanos(), tick.toNanos()));
            return new Schedule("periodic", tick, TICKS_PER_PERIOD, retainedTicks, 0);
        }
    }

    private final MemberApi member;
    private final Clock clock;
    private final Schedule schedule;

    /**
     * The store's revision at each tick, also while another member leads. Once there are enough, the first is one
     * retention period old.
     */
    private final Deque<Long> samples = new ArrayDeque<>();

    private int ticksUntilDue;

    /** [volatile] A proposal is in flight. */
    private boolean proposed;

    private long proposedAtNanos;
    /** [volatile] Revision of the last compaction by this actor, 0 if none. */
    private long compactedTo;

    /** Creates the behavior, which does nothing if automatic compaction is off. */
    public static Behavior<Command> create(MemberApi member, MemberConfig config, Environment environment) {
        return switch (config.autoCompaction()) {
            case AutoCompaction.Off off -> Behaviors.ignore();
            case AutoCompaction.Periodic(var retention) ->
                create(member, environment.clock(), Schedule.periodic(retention));
            case AutoCompaction.Revisions(long retention) ->
                create(member, environment.clock(), new Schedule("revision", REVISION_INTERVAL, 1, 0, retention));
        };
    }

    private static Behavior<Command> create(MemberApi member, Clock clock, Schedule schedule) {
        return Behaviors.setup(context -> Behaviors.withTimers(timers -> {
            // The first sample is delayed until the member has started.
            timers.startTimerWithFixedDelay(new Tick(), FIRST_TICK, schedule.tick());
            return new AutoCompactor(context, member, clock, schedule);
        }));
    }

    private AutoCompactor(ActorContext<Command> context, MemberApi member, Clock clock, Schedule schedule) {
        super(context);
        this.member = member;
        this.clock = clock;
        this.schedule = schedule;
        this.ticksUntilDue = schedule.retainedTicks() + 1; // the first tick is at the start
    }

    @Override
    public Behavior<Command> onMessage(Command message) {
        switch (message) {
            case Tick tick -> onTick();
            case Completed ended -> onCompleted(ended);
        }
        return this;
    }

    private void onTick() {
        samples.addLast(member.state().store().revision());
        if (samples.size() > schedule.retainedTicks() + 1) samples.removeFirst();
        if (ticksUntilDue > 0) ticksUntilDue--;
        long due = member.state().store().jumps().minus(samples.getFirst(), schedule.retainedRevisions());
        if (ticksUntilDue > 0 || due <= 0 || !member.status().isLeader() || proposed) return;
        if (due == compactedTo) ticksUntilDue = schedule.periodTicks();
        else propose(due);
    }

    private void propose(long revision) {
        proposed = true;
        proposedAtNanos = clock.nanoTime();
        log.atInfo().addKeyValue("revision", revision).log("starting auto {} compaction", schedule.mode());
        var request = InternalRaftRequest.newBuilder()
                .setCompaction(CompactionRequest.newBuilder().setRevision(revision));
        var self = getContext().getSelf();
        member.propose(member.internalCommand(request), outcome -> self.tell(new Completed(revision, outcome)));
    }

    private void onCompleted(Completed completed) {
        proposed = false;
        // COMPACTED means that the store is already compacted at least that far.
        boolean done = completed.outcome() instanceof Outcome.Success
                || completed.outcome().equals(Outcome.failure(EtcdError.COMPACTED));
        if (done) compactedTo = completed.revision();
        ticksUntilDue = done ? schedule.periodTicks() : 0;
        (done ? log.atInfo() : log.atWarn())
                .addKeyValue("revision", completed.revision())
                .addKeyValue("took", Duration.ofNanos(clock.nanoTime() - proposedAtNanos))
                .log("{} auto {} compaction", done ? "completed" : "failed", schedule.mode());
    }
}

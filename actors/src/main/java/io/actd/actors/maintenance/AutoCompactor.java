package io.actd.actors.maintenance;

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
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.AbstractMatchingBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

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
    /** Messages to this actor. */
    public sealed interface Command {}

    private enum Tick implements Command {
        INSTANCE
    }

    private record Completed(long revision, Outcome outcome) implements Command {}

    private static final Duration FIRST_TICK = Duration.ofSeconds(1);

    private final MemberApi member;
    private final Clock clock;
    private final Schedule schedule;
    /** [volatile] A proposal is in flight. */
    private boolean proposed;

    private long proposedAtNanos;
    /** [volatile] Revision of the last compaction by this actor, 0 if none. */
    private long compactedTo;

    /** Creates the behavior, which does nothing if automatic compaction is off. */
    public static Behavior<Command> create(MemberApi member, MemberConfig config, Environment environment) {
        return switch (config.autoCompaction()) {
            case AutoCompaction.Off off -> Behaviors.ignore();
            case AutoCompaction.Periodic periodic ->
                compactor(member, environment.clock(), () -> new ByPeriod(periodic.retention()));
            case AutoCompaction.Revisions revisions ->
                compactor(member, environment.clock(), () -> new ByRevision(revisions.retention()));
        };
    }

    private static Behavior<Command> compactor(MemberApi member, Clock clock, Supplier<Schedule> schedule) {
        return Behaviors.setup(context -> Behaviors.withTimers(timers -> {
            var compactor = new AutoCompactor(context, member, clock, schedule.get());
            // The first sample is delayed until the member has started.
            timers.startTimerWithFixedDelay(Tick.INSTANCE, FIRST_TICK, compactor.schedule.tick());
            return compactor;
        }));
    }

    private AutoCompactor(ActorContext<Command> context, MemberApi member, Clock clock, Schedule schedule) {
        super(context);
        context.setLoggerName(AutoCompactor.class); // otherwise the logger is named after the timer scheduler
        this.member = member;
        this.clock = clock;
        this.schedule = schedule;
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
        long due = schedule.dueAt(member.state().store().revision());
        if (due <= 0 || !member.status().isLeader() || proposed) return;
        if (due == compactedTo) schedule.onCompleted(true);
        else propose(due);
    }

    private void propose(long revision) {
        proposed = true;
        proposedAtNanos = clock.nanoTime();
        getContext()
                .getLog()
                .atInfo()
                .addKeyValue("revision", revision)
                .log("starting auto {} compaction", schedule.mode());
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
        schedule.onCompleted(done);
        var log = getContext().getLog();
        (done ? log.atInfo() : log.atWarn())
                .addKeyValue("revision", completed.revision())
                .addKeyValue("took", Duration.ofNanos(clock.nanoTime() - proposedAtNanos))
                .log("{} auto {} compaction", done ? "completed" : "failed", schedule.mode());
    }

    /** Decides when to compact, and to which revision. */
    private sealed interface Schedule {
        /** Time between two calls of {@link #dueAt}. */
        Duration tick();

        /** The revision to compact to now, 0 or less if none is due. Called at every tick, also while another member leads. */
        long dueAt(long storeRevision);

        /** Called when the due compaction has completed; {@code done} is true if it succeeded. */
        void onCompleted(boolean done);

        String mode();
    }

    /** Keeps a number of revisions; due at every tick. */
    private record ByRevision(long retention) implements Schedule {
        private static final Duration INTERVAL = Duration.ofMinutes(5);

        @Override
        public Duration tick() {
            return INTERVAL;
        }

        @Override
        public long dueAt(long storeRevision) {
            return storeRevision - retention;
        }

        @Override
        public void onCompleted(boolean done) {}

        @Override
        public String mode() {
            return "revision";
        }
    }

    /** Keeps the revisions of one retention period; due every min(retention, 1 h), and after a failure at the next tick. */
    private static final class ByPeriod implements Schedule {
        private static final Duration MAX_PERIOD = Duration.ofHours(1);
        private static final int TICKS_PER_PERIOD = 10;

        private final Duration tick;
        /** Ticks in one retention period. */
        private final int retentionTicks;
        /** The store's revision at each tick. Once there are enough samples, the first is one retention period old. */
        private final Deque<Long> samples = new ArrayDeque<>();

        private int ticksUntilDue;

        ByPeriod(Duration retention) {
            var period = retention.compareTo(MAX_PERIOD) < 0 ? retention : MAX_PERIOD;
            tick = period.dividedBy(TICKS_PER_PERIOD);
            // Rounded up, to keep a little more history rather than less.
            retentionTicks = Math.toIntExact((retention.toNanos() + tick.toNanos() - 1) / tick.toNanos());
            // The first tick is at the start.
            ticksUntilDue = retentionTicks + 1;
        }

        @Override
        public Duration tick() {
            return tick;
        }

        @Override
        public long dueAt(long storeRevision) {
            samples.addLast(storeRevision);
            if (samples.size() > retentionTicks + 1) samples.removeFirst();
            if (ticksUntilDue > 0) ticksUntilDue--;
            return ticksUntilDue == 0 ? samples.getFirst() : 0;
        }

        @Override
        public void onCompleted(boolean done) {
            ticksUntilDue = done ? TICKS_PER_PERIOD : 0;
        }

        @Override
        public String mode() {
            return "periodic";
        }
    }
}

package io.actd.extensions.standby;

import com.google.common.collect.Comparators;
import io.actd.actors.supervision.Supervision;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.PreRestart;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.jspecify.annotations.Nullable;

/**
 * Does one job of a {@link Standby} again and again, until its parent stops it. Each {@link Attempt} begins from the
 * applied state, so a failure, a restart and a new leader all lead to the same thing.
 *
 * <p>It reports the outcome of each attempt to its parent. A failure of the source or of a proposal only delays the
 * next attempt. Any other exception is a bug, and restarts the actor.
 */
final class StandbyTask extends AbstractBehavior<StandbyTask.Command> {
    /** Messages to the actor, all of which come from its own attempts and timers. */
    sealed interface Command {}

    private record Begin() implements Command {}

    private record Continue(long attempt, Runnable step) implements Command {}

    private record Ended(long attempt, @Nullable Throwable failure) implements Command {}

    /** How long a task pauses after an attempt. */
    enum Pause {
        /** A second. */
        SHORT,
        /** Four times as long as the attempt, and at least a second, because the attempt is work for the source. */
        PROPORTIONAL,
        /** There is only one attempt. */
        FOREVER
    }

    /**
     * What a task does.
     *
     * @param term the only term in which this member may append the updates, as its leader; 0 for any
     */
    record Job(String name, long term, Pause pause, Function<Attempt, CompletionStage<?>> work) {}

    static final Duration MIN_PAUSE = Duration.ofSeconds(1);
    private static final Duration MAX_PAUSE = Duration.ofMinutes(1);
    private static final int PAUSE_PER_ATTEMPT_TIME = 4;

    private final TimerScheduler<Command> timers;
    private final LocalMember member;
    private final Job job;
    private final ActorRef<Standby.Command> parent;
    private @Nullable Attempt attempt;

    /** Is unique across restarts, so that the late messages of an earlier attempt are dropped. */
    private long attemptId;

    private long startNanos;

    static Behavior<Command> create(LocalMember member, Job job, ActorRef<Standby.Command> parent) {
        Behavior<Command> task = Behaviors.setup(
                context -> Behaviors.withTimers(timers -> new StandbyTask(context, timers, member, job, parent)));
        return Supervision.restartSlowly(task, member.environment.failpoints());
    }

    private StandbyTask(
            ActorContext<Command> context,
            TimerScheduler<Command> timers,
            LocalMember member,
            Job job,
            ActorRef<Standby.Command> parent) {
        super(context);
        this.timers = timers;
        this.member = member;
        this.job = job;
        this.parent = parent;
        context.getSelf().tell(new Begin());
    }

    @Override
    public Receive<Command> createReceive() {
        return newReceiveBuilder()
                .onMessage(Begin.class, begin -> onBegin())
                .onMessage(Continue.class, this::onContinue)
                .onMessage(Ended.class, this::onEnded)
                .onSignal(PreRestart.class, signal -> endAttempt())
                .onSignal(PostStop.class, signal -> endAttempt())
                .build();
    }

    private Behavior<Command> onBegin() {
        if (attempt != null) return this;
        attemptId = member.api.nextRequestId();
        startNanos = member.nanoTime();
        var owner = new Owner(getContext().getSelf(), parent, attemptId);
        var begun = new Attempt(member, job.term(), owner);
        attempt = begun;
        Stages.start(() -> job.work().apply(begun)).whenComplete((result, failure) -> owner.onEnded(failure));
        return this;
    }

    private Behavior<Command> onContinue(Continue message) {
        if (attempt != null && message.attempt() == attemptId) message.step().run();
        return this;
    }

    private Behavior<Command> onEnded(Ended ended) {
        if (attempt == null || ended.attempt() != attemptId) return this;
        endAttempt();
        var failure = ended.failure() == null ? null : Stages.cause(ended.failure());
        parent.tell(new Standby.TaskReport(getContext().getSelf(), failure));
        if (failure instanceof Error error) throw error;
        if (job.pause() == Pause.FOREVER) return this;
        if (failure != null && !StandbyException.isExpected(failure)) {
            throw new IllegalStateException("the standby's task \"" + job.name() + "\" has failed", failure);
        }
        timers.startSingleTimer(new Begin(), pauseAfter(failure));
        return this;
    }

    private Duration pauseAfter(@Nullable Throwable failure) {
        if (failure instanceof StandbyException.TooLarge) return MAX_PAUSE;
        if (job.pause() == Pause.SHORT) return MIN_PAUSE;
        var proportional = member.since(startNanos).multipliedBy(PAUSE_PER_ATTEMPT_TIME);
        return Comparators.max(MIN_PAUSE, Comparators.min(proportional, MAX_PAUSE));
    }

    private Behavior<Command> endAttempt() {
        if (attempt != null) attempt.end();
        attempt = null;
        return this;
    }

    private record Owner(ActorRef<Command> self, ActorRef<Standby.Command> parent, long attempt)
            implements Attempt.Owner {
        @Override
        public void execute(Runnable step) {
            self.tell(new Continue(attempt, step));
        }

        @Override
        public void onProgress() {
            parent.tell(new Standby.TaskReport(self, null));
        }

        @Override
        public void onFailure(Throwable cause) {
            onEnded(cause);
        }

        void onEnded(@Nullable Throwable failure) {
            self.tell(new Ended(attempt, failure));
        }
    }
}

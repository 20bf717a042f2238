package io.actd.actors.applier;

import io.actd.persistence.backend.BackendClosedException;
import io.actd.persistence.environment.Clock;
import io.actd.persistence.mvcc.HistoryCursor;
import io.actd.persistence.mvcc.MvccStore;
import java.io.UncheckedIOException;
import java.time.Duration;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.AbstractMatchingBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.jspecify.annotations.Nullable;

/**
 * Does in the background what a start leaves out. It first loads the pointers of one store into memory. It then reads all records slowly,
 * to verify their checksums: at once if the start has skipped them, and then once a day.
 *
 * <p>The store reports damage to the {@code CorruptionChecker}, which has it repaired. This actor then stops, as it does when the store is
 * closed. The {@link StoreFlusher} starts another one for the next store. Runs on the blocking dispatcher.
 */
final class Scrubber extends AbstractMatchingBehavior<Scrubber.Command> {
    enum Command {
        LOAD_POINTERS,
        SCRUB
    }

    private static final Duration INTERVAL = Duration.ofDays(1);
    private static final Duration LOAD_STEP = Duration.ofMillis(20);
    private static final int STEP_RECORDS = 4096;
    private static final int STEP_BYTES = 1 << 20;
    /** With the size of a step, this limits a scrub to 20 MiB a second. */
    private static final Duration MIN_PAUSE = Duration.ofMillis(50);
    /** The pause after a step, as a multiple of its duration. A busy disk thus slows the scrub down. */
    private static final int PAUSE_FACTOR = 9;

    private final TimerScheduler<Command> timers;
    private final MvccStore store;
    private final Clock clock;
    private @Nullable HistoryCursor scrub;

    private Scrubber(ActorContext<Command> context, TimerScheduler<Command> timers, MvccStore store, Clock clock) {
        super(context);
        context.setLoggerName(Scrubber.class); // otherwise Pekko names the logger after the timer
        this.timers = timers;
        this.store = store;
        this.clock = clock;
        context.getSelf().tell(Command.LOAD_POINTERS);
    }

    static Behavior<Command> create(MvccStore store, Clock clock) {
        return Behaviors.setup(context -> Behaviors.withTimers(timers -> new Scrubber(context, timers, store, clock)));
    }

    @Override
    public Behavior<Command> onMessage(Command command) {
        try {
            switch (command) {
                case LOAD_POINTERS -> loadPointers();
                case SCRUB -> scrub();
            }
            return this;
        } catch (BackendClosedException e) {
            return Behaviors.stopped();
        } catch (UncheckedIOException e) {
            getContext().getLog().error("failed to verify the store: {}", e.getMessage());
            if (store.reportIfDamaged(e)) return Behaviors.stopped();
            timers.startSingleTimer(command, Duration.ofMinutes(1));
            return this;
        }
    }

    private void loadPointers() {
        long startNanos = clock.nanoTime();
        while (store.loadPointers()) {
            if (clock.nanoTime() - startNanos < LOAD_STEP.toNanos()) continue;
            timers.startSingleTimer(Command.LOAD_POINTERS, LOAD_STEP.dividedBy(2));
            return;
        }
        timers.startSingleTimer(Command.SCRUB, store.isLoadedFromCheckpoint() ? MIN_PAUSE : INTERVAL);
    }

    private void scrub() {
        if (scrub == null) {
            scrub = HistoryCursor.all(store);
            getContext()
                    .getLog()
                    .atInfo()
                    .addKeyValue("bytes", store.sizeInUseBytes())
                    .log("verifying the store in the background");
        }
        long startNanos = clock.nanoTime();
        scrub.verify(STEP_RECORDS, STEP_BYTES);
        var pause = MIN_PAUSE.plusNanos(PAUSE_FACTOR * (clock.nanoTime() - startNanos));
        if (scrub.isFinished()) {
            getContext().getLog().info("verified the checksums of all records in the store");
            scrub = null;
            pause = INTERVAL;
        }
        timers.startSingleTimer(Command.SCRUB, pause);
    }
}

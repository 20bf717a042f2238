package io.actd.actors.corruption;

import com.google.common.collect.Comparators;
import io.actd.actors.supervision.AbstractTimerBehavior;
import io.actd.persistence.backend.Backend;
import io.actd.persistence.backend.BackendClosedException;
import io.actd.persistence.backend.CorruptStoreException;
import io.actd.persistence.backend.Scrub;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.mvcc.MvccStore;
import java.time.Duration;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Does in the background what a start leaves out. It first loads the pointers of one store into memory. It then runs a
 * {@link Scrub} slowly: at once if the start has skipped records, and then once a day. The store itself reports the
 * damage that these reads meet.
 *
 * <p>The {@link StoreRepairer} starts one for each store. Runs on the blocking dispatcher. On failure: restarted after
 * a backoff, and the scrub continues near its last position.
 */
final class Scrubber extends AbstractTimerBehavior<Scrubber.Command> {
    private static final Logger log = LoggerFactory.getLogger(Scrubber.class);

    enum Command {
        LOAD_POINTERS,
        STEP,
        /** Asks for a whole pass, because more records are probably damaged. */
        SCRUB_SOON
    }

    private static final Duration INTERVAL = Duration.ofDays(1);
    private static final Duration LOAD_STEP = Duration.ofMillis(20);
    /** With the size of a step, this limits a scrub to 20 MiB a second. */
    private static final Duration MIN_PAUSE = Duration.ofMillis(50);
    /** The pause after a step, as a multiple of its duration. A busy disk thus slows the scrub down. */
    private static final int PAUSE_FACTOR = 9;

    private static final Duration MAX_PAUSE = Duration.ofSeconds(2);

    private final MvccStore store;
    private final Backend backend;
    private final Environment environment;
    private @Nullable Scrub scrub;
    private boolean passIsDue;

    private Scrubber(
            ActorContext<Command> context, TimerScheduler<Command> timers, MvccStore store, Environment environment) {
        super(context, timers);
        this.store = store;
        this.backend = store.backend().stored();
        this.environment = environment;
        context.getSelf().tell(Command.LOAD_POINTERS);
    }

    static Behavior<Command> create(MvccStore store, Environment environment) {
        return setup((context, timers) -> new Scrubber(context, timers, store, environment));
    }

    @Override
    public Behavior<Command> onMessage(Command command) {
        try {
            switch (command) {
                case LOAD_POINTERS -> loadPointers();
                case STEP -> step();
                case SCRUB_SOON -> onScrubSoon();
            }
            return this;
        } catch (BackendClosedException | CorruptStoreException e) {
            return Behaviors.ignore(); // the store was replaced, or has to be
        }
    }

    private void loadPointers() {
        long startNanos = environment.clock().nanoTime();
        while (backend.loadPointers()) {
            if (environment.clock().nanoTime() - startNanos < LOAD_STEP.toNanos()) continue;
            timers.startSingleTimer(Command.LOAD_POINTERS, LOAD_STEP.dividedBy(2));
            return;
        }
        if (!timers.isTimerActive(Command.STEP)) {
            timers.startSingleTimer(Command.STEP, store.checkpoint().revision() >= 0 ? MIN_PAUSE : INTERVAL);
        }
    }

    private void onScrubSoon() {
        if (scrub == null && !passIsDue) timers.startSingleTimer(Command.STEP, MIN_PAUSE);
        passIsDue = true;
    }

    private void step() {
        if (scrub == null) {
            var target = backend.checkpointTarget();
            if (target == null) return;
            scrub = new Scrub(backend, target, environment.disk());
            passIsDue = false;
            log.atInfo()
                    .addKeyValue("bytes", store.space().sizeInUseBytes())
                    .log("verifying the store in the background");
        }
        long startNanos = environment.clock().nanoTime();
        if (scrub.step()) {
            var pause = MIN_PAUSE.plusNanos(PAUSE_FACTOR * (environment.clock().nanoTime() - startNanos));
            timers.startSingleTimer(Command.STEP, Comparators.min(pause, MAX_PAUSE));
            return;
        }
        log.atInfo()
                .addKeyValue("damaged-records", store.damage().recordCount())
                .log("verified the checksums of all records in the store");
        scrub = null;
        timers.startSingleTimer(Command.STEP, passIsDue ? MIN_PAUSE : INTERVAL);
    }
}

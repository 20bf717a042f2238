package io.actd.node.dispatch;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.setup.ActorSystemSetup;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.jspecify.annotations.Nullable;

/**
 * Creates actor systems that leave no thread running if their creation fails.
 *
 * <p>Pekko does not clean up after a {@link LinkageError}, the usual result of a wrong class path, and the caller gets
 * no system that it could terminate. The scheduler is the first part that Pekko creates and the last that it closes, so
 * it serves as the handle. {@code pekko.scheduler.implementation} must name {@link ExecutorScheduler}.
 */
public final class ActorSystems {
    private static final Duration TERMINATION_TIMEOUT = Duration.ofSeconds(10);

    /** Pekko creates the scheduler by reflection, on the thread that creates the system. */
    private static final ThreadLocal<@Nullable ExecutorScheduler> CREATED = new ThreadLocal<>();

    private ActorSystems() {}

    /**
     * Calls {@link ActorSystem#create(Behavior, String, ActorSystemSetup)}. If that throws, it terminates what was
     * started, and rethrows.
     */
    public static <T> ActorSystem<T> create(Behavior<T> guardian, String name, ActorSystemSetup setup) {
        try {
            return ActorSystem.create(guardian, name, setup);
        } catch (Throwable failure) {
            var scheduler = CREATED.get();
            if (scheduler != null) terminateSystem(scheduler, failure);
            throw failure;
        } finally {
            CREATED.remove();
        }
    }

    static void onCreated(ExecutorScheduler scheduler) {
        CREATED.set(scheduler);
    }

    private static void terminateSystem(ExecutorScheduler scheduler, Throwable failure) {
        try {
            // After an exception, Pekko has begun to terminate by itself.
            if (failure instanceof Error) scheduler.fatalErrors.uncaughtException(Thread.currentThread(), failure);
            scheduler
                    .closed
                    .completeOnTimeout(false, TERMINATION_TIMEOUT.toSeconds(), TimeUnit.SECONDS)
                    .join();
        } catch (RuntimeException | LinkageError tooIncompleteToTerminate) {
            // It has no actors yet, so the scheduler's thread is its only one.
        }
        scheduler.close();
    }
}

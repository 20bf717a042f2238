package io.actd.node.dispatch;

import com.typesafe.config.Config;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.LightArrayRevolverScheduler;
import org.apache.pekko.actor.setup.ActorSystemSetup;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.dispatch.MonitorableThreadFactory;
import org.apache.pekko.event.LoggingAdapter;
import org.jspecify.annotations.Nullable;

/**
 * Creates actor systems that leave no thread running if their creation fails.
 *
 * <p>Pekko does not clean up after a {@link LinkageError}, the usual result of a wrong class path, and the caller gets no system
 * that it could terminate. The scheduler is the first part that Pekko creates and the last that it closes, so it serves as the
 * handle. {@code pekko.scheduler.implementation} must name {@link Scheduler}.
 */
public final class ActorSystems {
    private static final Duration TERMINATION_TIMEOUT = Duration.ofSeconds(10);

    /** Pekko creates the scheduler by reflection, on the thread that creates the system. */
    private static final ThreadLocal<@Nullable Scheduler> CREATED = new ThreadLocal<>();

    private ActorSystems() {}

    /** As {@link ActorSystem#create(Behavior, String, ActorSystemSetup)}, and throws what that throws. */
    public static <T> ActorSystem<T> create(Behavior<T> guardian, String name, ActorSystemSetup setup) {
        try {
            return ActorSystem.create(guardian, name, setup);
        } catch (Throwable failure) {
            var scheduler = CREATED.get();
            if (scheduler != null) scheduler.terminateSystem(failure);
            throw failure;
        } finally {
            CREATED.remove();
        }
    }

    /** Pekko's default scheduler, extended so that it can terminate its actor system. */
    public static final class Scheduler extends LightArrayRevolverScheduler {
        private final Thread.UncaughtExceptionHandler fatalErrors;
        private final CompletableFuture<Boolean> closed = new CompletableFuture<>();

        /** Called by Pekko. */
        public Scheduler(Config config, LoggingAdapter log, ThreadFactory threads) {
            super(config, log, threads);
            this.fatalErrors = ((MonitorableThreadFactory) threads).exceptionHandler();
            CREATED.set(this);
        }

        private void terminateSystem(Throwable failure) {
            try {
                // Treats it like a fatal error in an actor. After an exception, Pekko has begun to terminate by itself.
                if (failure instanceof Error) fatalErrors.uncaughtException(Thread.currentThread(), failure);
                closed.completeOnTimeout(false, TERMINATION_TIMEOUT.toSeconds(), TimeUnit.SECONDS)
                        .join();
            } catch (RuntimeException | LinkageError tooIncompleteToTerminate) {
                // It has no actors yet, so the scheduler's thread is its only one.
            }
            close();
        }

        @Override
        public void close() {
            super.close();
            closed.complete(true);
        }
    }
}

package io.actd.actors.dispatch;

import com.google.common.util.concurrent.ForwardingExecutorService;
import com.typesafe.config.Config;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ThreadFactory;
import org.apache.pekko.dispatch.DispatcherPrerequisites;
import org.apache.pekko.dispatch.ExecutorServiceConfigurator;
import org.apache.pekko.dispatch.ExecutorServiceFactory;
import org.apache.pekko.dispatch.MonitorableThreadFactory;
import org.apache.pekko.dispatch.ThreadPoolExecutorConfigurator;

/**
 * Runs a dispatcher on the event loop that the {@link EventLoopSetup} assigns to it. While it has none, or that loop
 * has stopped, it uses its {@code thread-pool-executor}. The loop and the actor system can therefore stop in any order.
 */
public final class EventLoopConfigurator extends ExecutorServiceConfigurator {
    private final ExecutorServiceConfigurator pools;
    private final EventLoopSetup loops;
    private final Thread.UncaughtExceptionHandler fatalErrors;

    /** Creates the configurator. Pekko calls this for a dispatcher whose {@code executor} names this class. */
    public EventLoopConfigurator(Config config, DispatcherPrerequisites prerequisites) {
        super(config, prerequisites);
        this.pools = new ThreadPoolExecutorConfigurator(config.getConfig("thread-pool-executor"), prerequisites);
        this.loops = EventLoopSetup.of(prerequisites.settings());
        this.fatalErrors = ((MonitorableThreadFactory) prerequisites.threadFactory()).exceptionHandler();
    }

    @Override
    public ExecutorServiceFactory createExecutorServiceFactory(String id, ThreadFactory threads) {
        return () -> new ForwardingExecutorService() {
            private final ExecutorService pool =
                    pools.createExecutorServiceFactory(id, threads).createExecutorService();

            @Override
            protected ExecutorService delegate() {
                return pool;
            }

            @Override
            public void execute(Runnable task) {
                var loop = loops.loopOf(id);
                if (loop == null || !loop.offer(() -> runOnLoop(task))) pool.execute(task);
            }
        };
    }

    /** Runs a task, and lets a fatal error terminate the actor system. Netty would only log it. */
    private void runOnLoop(Runnable task) {
        try {
            task.run();
        } catch (Throwable e) {
            fatalErrors.uncaughtException(Thread.currentThread(), e);
        }
    }
}

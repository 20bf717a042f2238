package io.actd.client.internal;

import java.util.concurrent.Executor;
import java.util.concurrent.ThreadFactory;

/** Threads that may block and do not keep the JVM alive: virtual threads from Java 21 on, and daemon threads before. */
public final class Threads {
    private static final String NAME = "actd-client";
    private static final boolean VIRTUAL = Runtime.version().feature() >= 21;
    private static final ThreadFactory FACTORY = VIRTUAL ? virtual() : daemons(NAME);
    private static final Executor EXECUTOR = VIRTUAL
            ? task -> start(NAME, task)
            : new ElasticThreadPool(Math.max(8, Runtime.getRuntime().availableProcessors()), FACTORY);

    private Threads() {}

    private static ThreadFactory virtual() {
        try {
            var builder = Thread.class.getMethod("ofVirtual").invoke(null);
            return (ThreadFactory) Class.forName("java.lang.Thread$Builder")
                    .getMethod("factory")
                    .invoke(builder);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("virtual threads are not accessible", e);
        }
    }

    /** Creates platform threads, in every version of Java. */
    public static ThreadFactory daemons(String name) {
        return task -> {
            var thread = new Thread(task, name);
            thread.setDaemon(true);
            return thread;
        };
    }

    /** Runs a task that is usually short. It may block, even until a later task has run. */
    public static void execute(Runnable task) {
        EXECUTOR.execute(task);
    }

    /** Runs a task on a new thread: one that takes long, is interrupted, or must not wait in a queue. */
    public static Thread start(String name, Runnable task) {
        var thread = unstarted(name, task);
        thread.start();
        return thread;
    }

    /** Like {@link #start}, but the caller starts the thread. */
    public static Thread unstarted(String name, Runnable task) {
        var thread = FACTORY.newThread(task);
        thread.setName(name);
        return thread;
    }
}

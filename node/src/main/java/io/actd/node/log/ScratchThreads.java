package io.actd.node.log;

import org.jspecify.annotations.Nullable;

/**
 * Marks the current thread, and all threads that descend from it, as those of the warm-up's scratch members. They do not write to the log,
 * and their failures do not exit the process. The mark ends with {@link #close}, because a library may keep such a thread in a shared pool.
 */
public final class ScratchThreads implements AutoCloseable {
    private static final InheritableThreadLocal<@Nullable ScratchThreads> MARK = new InheritableThreadLocal<>();

    private volatile boolean closed;

    private ScratchThreads() {}

    /** Marks the current thread until the result is closed. */
    public static ScratchThreads mark() {
        var mark = new ScratchThreads();
        MARK.set(mark);
        return mark;
    }

    public static boolean includeCurrent() {
        var mark = MARK.get();
        return mark != null && !mark.closed;
    }

    @Override
    public void close() {
        closed = true;
    }
}

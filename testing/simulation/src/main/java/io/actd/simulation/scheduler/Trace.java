package io.actd.simulation.scheduler;

import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The trace of a simulation: a hash over all steps and events, and optionally lines of text. Equal hashes mean that the
 * same tasks ran in the same processes at the same times, with the same messages and responses.
 */
public final class Trace {
    private static final long FNV_PRIME = 0x100000001b3L;

    private final @Nullable Consumer<String> lines;
    private long hash = 0xcbf29ce484222325L;

    /**
     * Creates an empty trace.
     *
     * @param lines receives each line; if null, no text is formatted
     */
    public Trace(@Nullable Consumer<String> lines) {
        this.lines = lines;
    }

    /** Returns the hash of everything recorded so far. */
    public long hash() {
        return hash;
    }

    /** Returns whether lines of text are produced. */
    public boolean isPrinting() {
        return lines != null;
    }

    /** Records that a task of a process runs. */
    public void step(long nowNanos, String process, String label) {
        mix(nowNanos);
        mix(process.hashCode());
        mix(label.hashCode());
        if (lines != null) line(nowNanos, process, label);
    }

    /** Records a message, a fault or a response. Its text must be the same in every run. */
    public void event(long nowNanos, String process, String text) {
        mix(nowNanos);
        mix(process.hashCode());
        mix(text.hashCode());
        if (lines != null) line(nowNanos, process, "  " + text);
    }

    /** Prints a line that is not part of the hash. */
    public void note(long nowNanos, String process, String text) {
        if (lines != null) line(nowNanos, process, "  " + text);
    }

    /** Adds a number to the hash. It must be the same in every run. */
    public void mix(long value) {
        hash = (hash ^ value) * FNV_PRIME;
        hash ^= hash >>> 32;
    }

    private void line(long nowNanos, String process, String text) {
        var sink = lines;
        if (sink != null) sink.accept("%14.6f %-4s %s".formatted(nowNanos / 1e9, process, text));
    }
}

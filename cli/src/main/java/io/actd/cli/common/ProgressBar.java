package io.actd.cli.common;

import java.util.Locale;

/**
 * Shows the progress, rate and remaining time of work that takes longer than a second. Prints nothing without a
 * terminal. Not thread-safe.
 */
public final class ProgressBar implements AutoCloseable {
    private static final long SILENT_NANOS = 1_000_000_000;
    private static final long EACH_NANOS = 200_000_000;

    private final String what;
    private final long totalBytes;
    private final boolean terminal = Boolean.getBoolean("actd.terminal");
    private final long begunNanos = System.nanoTime();
    private long toldNanos = begunNanos + SILENT_NANOS;
    private long doneBytes;
    private boolean told;

    /**
     * Starts timing the work.
     *
     * @param totalBytes 0 if unknown
     */
    public ProgressBar(String what, long totalBytes) {
        this.what = what;
        this.totalBytes = totalBytes;
    }

    /** Counts {@code bytes} more as done. */
    public void add(long bytes) {
        doneBytes += bytes;
        if (!terminal) return;
        long now = System.nanoTime();
        if (now - toldNanos < EACH_NANOS) return;
        toldNanos = now;
        told = true;
        double rate = doneBytes / ((now - begunNanos) / 1e9);
        var line = new StringBuilder("\r\u001b[K").append(what).append(' ').append(ByteSizes.text(doneBytes));
        if (totalBytes > 0) {
            long percent = Math.min(99, 100 * doneBytes / totalBytes);
            line.append(String.format(Locale.ROOT, " of %s, %d %%", ByteSizes.text(totalBytes), percent));
        }
        line.append(", ").append(ByteSizes.text((long) rate)).append("/s");
        if (totalBytes > doneBytes) {
            line.append(String.format(Locale.ROOT, ", %.0f s left", Math.ceil((totalBytes - doneBytes) / rate)));
        }
        System.err.print(line);
        System.err.flush();
    }

    /** Clears the line. */
    @Override
    public void close() {
        if (told) System.err.print("\r\u001b[K");
    }
}

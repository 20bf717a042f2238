package io.actd.cli.common;

import io.actd.protocol.ByteSizes;
import java.util.Locale;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Shows the progress, rate and remaining time of work that takes longer than a second. Without a terminal it prints
 * nothing, unless it has a log. Not thread-safe.
 */
public final class ProgressBar implements AutoCloseable {
    private static final long INITIAL_DELAY_NANOS = 1_000_000_000;
    private static final long REFRESH_NANOS = 200_000_000;
    private static final long LOG_INTERVAL_NANOS = 10_000_000_000L;

    private final String label;
    private final long totalBytes;
    private final @Nullable Consumer<String> log;
    private final boolean terminal = Boolean.getBoolean("actd.terminal");
    private final long startNanos = System.nanoTime();
    private long printedNanos = startNanos + INITIAL_DELAY_NANOS;
    private long doneBytes;
    private boolean printed;

    /**
     * Starts timing the work.
     *
     * @param totalBytes 0 if unknown
     */
    public ProgressBar(String label, long totalBytes) {
        this(label, totalBytes, null);
    }

    /** Starts timing the work. Without a terminal, {@code log} gets a line every ten seconds. */
    public ProgressBar(String label, long totalBytes, @Nullable Consumer<String> log) {
        this.log = log;
        this.label = label;
        this.totalBytes = totalBytes;
    }

    /** Counts {@code bytes} more as done. */
    public void add(long bytes) {
        doneBytes += bytes;
        if (!terminal && log == null) return;
        long now = System.nanoTime();
        if (now - printedNanos < (terminal ? REFRESH_NANOS : LOG_INTERVAL_NANOS)) return;
        printedNanos = now;
        printed = terminal;
        double rate = doneBytes / ((now - startNanos) / 1e9);
        var line = new StringBuilder(label).append(' ').append(ByteSizes.text(doneBytes));
        if (totalBytes > 0) {
            long percent = Math.min(99, 100 * doneBytes / totalBytes);
            line.append(String.format(Locale.ROOT, " of %s, %d %%", ByteSizes.text(totalBytes), percent));
        }
        line.append(", ").append(ByteSizes.text((long) rate)).append("/s");
        if (totalBytes > doneBytes) {
            line.append(String.format(Locale.ROOT, ", %.0f s left", Math.ceil((totalBytes - doneBytes) / rate)));
        }
        if (terminal) {
            System.err.print("\r\u001b[K" + line);
            System.err.flush();
        } else if (log != null) {
            log.accept(line.toString());
        }
    }

    /** Clears the line. */
    @Override
    public void close() {
        if (printed) System.err.print("\r\u001b[K");
    }
}

package io.actd.extensions.api.tool;

import io.actd.persistence.environment.Clock;
import io.actd.persistence.environment.ProgressReporter;
import io.actd.persistence.environment.ProgressReporter.Unit;
import java.time.Duration;
import java.util.function.Consumer;

/**
 * Shows the progress of long work on standard error. On a terminal it rewrites one line. Otherwise it prints a new line
 * every few seconds, for the log of a job. Not thread-safe.
 */
public final class ProgressBar implements AutoCloseable {
    private static final Duration TERMINAL_INTERVAL = Duration.ofSeconds(1);
    private static final String CLEAR_LINE = "\r\u001b[K";

    private final ProgressReporter reporter;
    private boolean drawn;

    /**
     * Starts timing the work.
     *
     * @param totalBytes 0 if unknown
     */
    public ProgressBar(String label, long totalBytes) {
        this(label, Unit.BYTES, totalBytes);
    }

    public ProgressBar(String label, Unit unit, long total) {
        this(label, unit, total, System.err::println);
    }

    /** Starts timing the work. Without a terminal, the lines go to {@code log}. */
    public ProgressBar(String label, Unit unit, long total, Consumer<String> log) {
        reporter = Boolean.getBoolean("actd.terminal")
                ? new ProgressReporter(Clock.system(), label, unit, total, TERMINAL_INTERVAL, this::draw)
                : new ProgressReporter(Clock.system(), label, unit, total, log);
    }

    public void add(long amount) {
        reporter.add(amount);
    }

    private void draw(String line) {
        drawn = true;
        System.err.print(CLEAR_LINE + line);
        System.err.flush();
    }

    @Override
    public void close() {
        if (drawn) System.err.print(CLEAR_LINE);
    }
}

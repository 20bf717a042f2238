package io.actd.persistence.environment;

import io.actd.protocol.ByteSizes;
import io.actd.protocol.ExtensionApi;
import io.actd.protocol.GoDuration;
import java.time.Duration;
import java.util.Locale;
import java.util.function.Consumer;

/**
 * Reports the progress of a long operation, with its rate and an estimate of the remaining time. It reports at most
 * once per interval, and nothing during the first interval, so short work stays silent. Not thread-safe.
 *
 * <pre>{@code
 * var progress = new ProgressReporter(clock, "loading the store", Unit.BYTES, totalBytes, log::info);
 * progress.add(record.length); // loading the store: 5.0 GB of 20 GB, 25 %, 500 MB/s, 30s left
 * }</pre>
 */
@ExtensionApi
public final class ProgressReporter {
    /** The interval between two lines of a log. */
    public static final Duration LOG_INTERVAL = Duration.ofSeconds(5);

    /** What is counted. */
    public enum Unit {
        BYTES,
        KEYS,
        REVISIONS;

        private String text(long amount) {
            return this == BYTES ? ByteSizes.text(amount) : amount + " " + name().toLowerCase(Locale.ROOT);
        }
    }

    private final Clock clock;
    private final String label;
    private final Unit unit;
    private final long total;
    private final long intervalNanos;
    private final Consumer<String> output;
    private final long startNanos;
    private long reportedNanos;
    private long done;

    /**
     * Starts timing an operation that reports to a log. {@code total} may be an estimate, and is 0 if it is unknown.
     */
    public ProgressReporter(Clock clock, String label, Unit unit, long total, Consumer<String> log) {
        this(clock, label, unit, total, LOG_INTERVAL, log);
    }

    /** Starts timing an operation that reports at another interval. */
    public ProgressReporter(
            Clock clock, String label, Unit unit, long total, Duration interval, Consumer<String> output) {
        this.clock = clock;
        this.label = label;
        this.unit = unit;
        this.total = total;
        this.intervalNanos = interval.toNanos();
        this.output = output;
        this.startNanos = clock.nanoTime();
        this.reportedNanos = startNanos;
    }

    /** Counts more work as done, and reports if the interval has passed. It is cheap enough to call for each record. */
    public void add(long amount) {
        done += amount;
        long now = clock.nanoTime();
        if (now - reportedNanos < intervalNanos) return;
        reportedNanos = now;
        output.accept(describe(done / ((now - startNanos) / 1e9)));
    }

    /** Scales an amount that has grown with the work so far to the whole work. */
    public long extrapolate(long amount) {
        return done == 0 || done >= total ? amount : (long) ((double) amount * total / done);
    }

    private String describe(double perSecond) {
        var line = label + ": " + unit.text(done);
        if (total > 0) line += " of " + unit.text(total) + ", " + Math.min(99, 100 * done / total) + " %";
        line += ", " + unit.text((long) perSecond) + "/s";
        double secondsLeft = Math.ceil((total - done) / perSecond);
        if (secondsLeft > 0 && secondsLeft < Integer.MAX_VALUE) {
            line += ", " + GoDuration.format(Duration.ofSeconds((long) secondsLeft)) + " left";
        }
        return line;
    }
}

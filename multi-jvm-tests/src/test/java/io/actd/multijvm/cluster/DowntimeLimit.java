package io.actd.multijvm.cluster;

import io.actd.multijvm.load.Load;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/**
 * The longest time for which a fault may interrupt the cluster, for example without a successful write.
 *
 * <p>Other load on the host may delay a round, so the longest gap right before the fault is subtracted, and the best of
 * several rounds counts. A short test run only measures; a soak run fails if no round meets the limit.
 */
public final class DowntimeLimit {
    private static final int ROUNDS = 3;
    private static final int WRITES = 200;
    private static final Duration UNDISTURBED = Duration.ofSeconds(2);

    private final String what;
    private final Duration limit;
    private final List<Round> rounds = new ArrayList<>();

    private record Round(Duration usual, Duration taken) {
        Duration excess() {
            return taken.minus(usual);
        }

        @Override
        public String toString() {
            return String.format(Locale.ROOT, "%d ms (%d before)", taken.toMillis(), usual.toMillis());
        }
    }

    private DowntimeLimit(String what, Duration limit) {
        this.what = what;
        this.limit = limit;
    }

    /** Writes must succeed again within this time. */
    public static DowntimeLimit writesAreBackWithin(Duration limit) {
        return new DowntimeLimit("without a write", limit);
    }

    /** Another member must become leader within this time. */
    public static DowntimeLimit leadershipMovesWithin(Duration limit) {
        return new DowntimeLimit("until another leads", limit);
    }

    /** Whether to run another round after this many: none has met the limit yet, and rounds are left. */
    public boolean needsAnotherRound(int completed) {
        return completed < ROUNDS && !isMet();
    }

    /**
     * Injects the fault under a load that has a probe, measures the downtime, and returns once writes succeed again.
     */
    public void measure(Load load, Runnable fault) {
        long before = System.nanoTime();
        load.runFor(UNDISTURBED);
        Duration usual = load.longestWriteGapSince(before);
        long begin = System.nanoTime();
        fault.run();
        load.awaitWrites(WRITES);
        rounds.add(new Round(usual, load.longestWriteGapSince(begin)));
    }

    /** Adds a round that the caller has measured. */
    public void addRound(Duration time) {
        rounds.add(new Round(Duration.ZERO, time));
    }

    /** Prints the measured times, and fails in a soak run if no round met the limit. */
    public void check() {
        String measured = rounds.stream().map(Round::toString).collect(Collectors.joining(", "));
        String wanted = "at most %d ms %s".formatted(limit.toMillis(), what);
        System.out.printf("%s wanted: %s%n", wanted, measured);
        if (FaultCluster.times(1) > 1 && !isMet()) {
            throw new AssertionError(wanted + ": " + measured);
        }
    }

    private boolean isMet() {
        return rounds.stream().anyMatch(round -> isWithin(round.excess()));
    }

    private boolean isWithin(Duration time) {
        return time.compareTo(limit) <= 0;
    }
}

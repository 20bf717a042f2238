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
    private final Duration bound;
    private final List<Round> rounds = new ArrayList<>();

    private record Round(Duration usual, Duration taken) {
        Duration more() {
            return taken.minus(usual);
        }

        @Override
        public String toString() {
            return String.format(Locale.ROOT, "%d ms (%d before)", taken.toMillis(), usual.toMillis());
        }
    }

    private DowntimeLimit(String what, Duration bound) {
        this.what = what;
        this.bound = bound;
    }

    /** Writes must succeed again within this time. */
    public static DowntimeLimit writesAreBackWithin(Duration bound) {
        return new DowntimeLimit("without a write", bound);
    }

    /** Another member must become leader within this time. */
    public static DowntimeLimit leadershipMovesWithin(Duration bound) {
        return new DowntimeLimit("until another leads", bound);
    }

    /** A member that lost its disk must be a voter again within this time after its start. */
    public static DowntimeLimit votesWithin(Duration bound) {
        return new DowntimeLimit("until it votes", bound);
    }

    /** Whether to run another round after this many: none has met the limit yet, and rounds are left. */
    public boolean wantsMoreThan(int played) {
        return played < ROUNDS && !isKept();
    }

    /**
     * Injects the fault under a load that has a probe, measures the downtime, and returns once writes succeed again.
     */
    public void measure(Load load, Runnable fault) {
        long before = System.nanoTime();
        load.goOn(UNDISTURBED);
        Duration usual = load.silenceSince(before);
        long begin = System.nanoTime();
        fault.run();
        load.awaitWrites(WRITES);
        rounds.add(new Round(usual, load.silenceSince(begin)));
    }

    /** Adds a round that the caller has measured. */
    public void took(Duration time) {
        rounds.add(new Round(Duration.ZERO, time));
    }

    /** Prints the measured times, and fails in a soak run if no round met the limit. */
    public void check() {
        String measured = rounds.stream().map(Round::toString).collect(Collectors.joining(", "));
        String wanted = "at most %d ms %s".formatted(bound.toMillis(), what);
        System.out.printf("%s wanted: %s%n", wanted, measured);
        if (FaultCluster.times(1) > 1 && !isKept()) {
            throw new AssertionError(wanted + ": " + measured);
        }
    }

    private boolean isKept() {
        return rounds.stream().anyMatch(round -> isWithin(round.more()));
    }

    private boolean isWithin(Duration time) {
        return time.compareTo(bound) <= 0;
    }
}

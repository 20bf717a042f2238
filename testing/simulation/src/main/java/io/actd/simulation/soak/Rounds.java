package io.actd.simulation.soak;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Random;

/** Assigns tests to rounds, as many per round as there is time for. Every test runs once before any runs twice. */
final class Rounds {
    private static final double MAX_ROUND_SECONDS = 600;
    private static final double START_SECONDS = 30;
    private static final double FIRST_GUESS_SECONDS = 60;
    private static final int MAX_SCALE = 3;

    private final List<String> testNames;
    private long seed;
    private int roundCount;
    private double elapsedSeconds;
    private int completedUnits; // tests × scale

    /** @param seed of the first round; each later round has the next seed */
    Rounds(List<String> testNames, long seed) {
        this.testNames = new ArrayList<>(testNames);
        this.seed = seed;
        Collections.shuffle(this.testNames, new Random(seed));
    }

    /** A round that should fit into the time; empty if not even one test would. */
    Optional<Round> next(double secondsLeft) {
        double seconds = Math.min(secondsLeft, MAX_ROUND_SECONDS) - START_SECONDS;
        int scale = Math.max(1, Math.min(1 + roundCount++ % MAX_SCALE, (int) (seconds / secondsPerTest())));
        int fit = Math.min(testNames.size(), (int) (seconds / secondsPerTest() / scale));
        if (fit <= 0) return Optional.empty();
        var chosen = List.copyOf(testNames.subList(0, fit));
        Collections.rotate(testNames, -fit);
        return Optional.of(new Round(seed++, chosen, scale));
    }

    /** Updates the estimate of how long a test takes on this host. */
    void recordDuration(Round round, double seconds) {
        elapsedSeconds += Math.max(0, seconds - START_SECONDS);
        completedUnits += round.testNames().size() * round.scale();
    }

    private double secondsPerTest() {
        return completedUnits == 0 ? FIRST_GUESS_SECONDS : Math.max(1, elapsedSeconds / completedUnits);
    }
}

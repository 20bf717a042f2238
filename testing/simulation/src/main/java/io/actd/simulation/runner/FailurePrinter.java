package io.actd.simulation.runner;

import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/** Prints each failure, and for the first one also the command of a shrunk simulation that still fails. Thread-safe. */
public final class FailurePrinter implements Consumer<Failure> {
    private static final int MAX_RUNS = 200;
    private static final int SEEDS_PER_SUBSET = 2;

    private final Consumer<String> lines;
    private final int maxRuns;
    private final AtomicBoolean hasFailed = new AtomicBoolean();

    /** Creates a printer that spends at most 200 simulations on shrinking. */
    public FailurePrinter(Consumer<String> lines) {
        this(lines, MAX_RUNS);
    }

    /** @param maxRuns the maximum number of simulations for shrinking */
    FailurePrinter(Consumer<String> lines, int maxRuns) {
        this.lines = lines;
        this.maxRuns = maxRuns;
    }

    @Override
    public void accept(Failure failure) {
        lines.accept(failure.toString());
        if (hasFailed.getAndSet(true)) return;
        var shrunk = Shrinker.shrink(failure.plan(), SEEDS_PER_SUBSET, maxRuns, subset -> {});
        lines.accept(shrunk.map(FailurePrinter::text).orElse("did not fail again, so it was not shrunk"));
    }

    private static String text(Shrinker.Result shrunk) {
        return "shrunk in " + shrunk.runs() + " runs: " + shrunk.command() + ": " + shrunk.violation();
    }
}

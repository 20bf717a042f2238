package io.actd.simulation.soak;

import java.util.LinkedHashMap;
import java.util.Map;

/** Counts the runs, requests and faults of one kind of test during a soak. Thread-safe. */
final class Totals {
    /** The number of runs that violated an invariant or did not finish. */
    static final String FAILED = "failed runs";

    /** The duration of the runs. For simulations, this is virtual time. */
    static final String MINUTES = "minutes";

    static final String KILLED = "killed";

    private final String title;
    private final Map<String, Long> counts = new LinkedHashMap<>();

    Totals(String title) {
        this.title = title;
    }

    synchronized void add(Map<String, Long> more) {
        more.forEach((what, count) -> counts.merge(what, count, Long::sum));
    }

    synchronized long get(String what) {
        return counts.getOrDefault(what, 0L);
    }

    synchronized void print() {
        if (!counts.isEmpty()) System.out.println(title + ":");
        counts.forEach((what, count) -> System.out.printf("%12d  %s%n", count, what));
    }
}

package io.actd.bench;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.LongStream;

/** The latencies of requests, by their kind and by the phase of a run in which they end. Each takes 8 bytes. Thread-safe. */
final class Latencies {
    private static final class Series {
        final LongStream.Builder micros = LongStream.builder();
        long failed;
    }

    private final Map<String, Map<String, Series>> phases = new LinkedHashMap<>();
    private String phase = "start";
    private boolean ended;
    private long succeeded;
    private long failed;

    /** By kind, since the last call of {@link #progress}. */
    private final Map<String, Long> slowestMillis = new TreeMap<>();

    /** Begins a phase, or continues an earlier one with this name. */
    synchronized void begin(String name) {
        phase = name;
    }

    synchronized String phase() {
        return phase;
    }

    /** Ignores all later requests. */
    synchronized void end() {
        ended = true;
    }

    /** Makes a request, which has failed if it throws. */
    <R> R time(String kind, Supplier<R> request) {
        long start = System.nanoTime();
        boolean success = false;
        try {
            var response = request.get();
            success = true;
            return response;
        } finally {
            add(kind, success, (System.nanoTime() - start) / 1000);
        }
    }

    private synchronized void add(String kind, boolean success, long micros) {
        if (ended) return;
        var series =
                phases.computeIfAbsent(phase, absent -> new TreeMap<>()).computeIfAbsent(kind, absent -> new Series());
        if (success) {
            series.micros.add(micros);
            succeeded++;
            slowestMillis.merge(kind, micros / 1000, Math::max);
        } else {
            series.failed++;
            failed++;
        }
    }

    synchronized long succeeded() {
        return succeeded;
    }

    /** Describes the totals, and the slowest request of each kind since the last call. */
    synchronized String progress() {
        var text = succeeded + " requests, " + failed + " failed, slowest ms " + slowestMillis;
        slowestMillis.clear();
        return text;
    }

    /** May be called once, after {@link #end}. */
    synchronized Table table() {
        var rows = new ArrayList<List<String>>();
        phases.forEach((name, kinds) -> kinds.forEach((kind, series) -> {
            var micros = series.micros.build().sorted().toArray();
            rows.add(List.of(
                    name + ": " + kind,
                    Integer.toString(micros.length),
                    Long.toString(series.failed),
                    millis(micros, 0.5),
                    millis(micros, 0.99),
                    millis(micros, 1)));
        }));
        return new Table(List.of("requests", "succeeded", "failed", "p50 ms", "p99 ms", "slowest ms"), rows);
    }

    private static String millis(long[] sortedMicros, double quantile) {
        if (sortedMicros.length == 0) return "–";
        return Comparison.number(sortedMicros[(int) Math.ceil(sortedMicros.length * quantile) - 1] / 1000.0);
    }
}

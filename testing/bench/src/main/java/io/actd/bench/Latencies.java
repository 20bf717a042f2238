package io.actd.bench;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.LongStream;

/** The latencies of successful requests, by their kind. Each takes 8 bytes. Thread-safe. */
final class Latencies {
    private final Map<String, LongStream.Builder> microsByKind = new TreeMap<>();
    private long count;

    /** By kind, since the last call of {@link #progress}. */
    private final Map<String, Long> slowestMillis = new TreeMap<>();

    /** Makes a request, and records its latency unless it throws. */
    <R> R time(String kind, Supplier<R> request) {
        long start = System.nanoTime();
        var response = request.get();
        add(kind, (System.nanoTime() - start) / 1000);
        return response;
    }

    private synchronized void add(String kind, long micros) {
        microsByKind.computeIfAbsent(kind, absent -> LongStream.builder()).add(micros);
        slowestMillis.merge(kind, micros / 1000, Math::max);
        count++;
    }

    synchronized long count() {
        return count;
    }

    /** Describes the number of requests, and the slowest of each kind since the last call. */
    synchronized String progress() {
        var text = count + " requests, slowest ms " + slowestMillis;
        slowestMillis.clear();
        return text;
    }

    /** Returns the percentiles of the latencies so far, and forgets those latencies. */
    synchronized Table drain() {
        var rows = new ArrayList<List<String>>();
        microsByKind.forEach((kind, series) -> {
            var micros = series.build().sorted().toArray();
            rows.add(List.of(
                    kind,
                    Integer.toString(micros.length),
                    millis(micros, 0.5),
                    millis(micros, 0.99),
                    millis(micros, 1)));
        });
        microsByKind.clear();
        return new Table(List.of("requests", "count", "p50 ms", "p99 ms", "slowest ms"), rows);
    }

    private static String millis(long[] sortedMicros, double quantile) {
        return Comparison.number(sortedMicros[(int) Math.ceil(sortedMicros.length * quantile) - 1] / 1000.0);
    }
}

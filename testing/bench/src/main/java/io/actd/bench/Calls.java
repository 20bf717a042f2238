package io.actd.bench;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The requests around one fault. Times are in seconds since the fault began. */
record Calls(List<Call> all) {
    private static final double POINTS_PER_SECOND = 10;

    enum Type {
        WRITE,
        READ,
        KEEP_ALIVE
    }

    record Call(int member, Type type, double sent, double returned, boolean failed) {
        double millis() {
            return (returned - sent) * 1000;
        }
    }

    Calls of(Type... types) {
        return new Calls(
                all.stream().filter(call -> List.of(types).contains(call.type)).toList());
    }

    long failed() {
        return all.stream().filter(Call::failed).count();
    }

    double slowestMillis() {
        return all.stream()
                .filter(call -> call.returned > 0)
                .mapToDouble(Call::millis)
                .max()
                .orElse(0);
    }

    /** The median latency of the requests that were sent in this interval. */
    double medianMillis(double from, double to) {
        var calls =
                all.stream().filter(call -> call.sent >= from && call.sent < to).toList();
        return calls.isEmpty()
                ? Double.NaN
                : FailureReport.median(calls, Call::millis).millis();
    }

    /** The longest time after the fault in which one member completed no request of one type. */
    double longestPauseMillis() {
        return all.stream().collect(Collectors.groupingBy(call -> Map.entry(call.member, call.type))).values().stream()
                .mapToDouble(Calls::longestGapMillis)
                .max()
                .orElse(0);
    }

    private static double longestGapMillis(List<Call> calls) {
        var successes =
                calls.stream().filter(call -> !call.failed && call.returned > 0).mapToDouble(Call::returned);
        double previous = 0;
        double longest = 0;
        for (double time : successes.sorted().toArray()) {
            longest = Math.max(longest, time - previous);
            previous = time;
        }
        double lastSent = calls.stream().mapToDouble(Call::sent).max().orElseThrow();
        return 1000 * Math.max(longest, lastSent - previous);
    }

    Chart.Series series() {
        return new Chart.Series(slowest(all.stream()), slowest(all.stream().filter(Call::failed)));
    }

    private static List<Chart.Point> slowest(Stream<Call> calls) {
        var millis = new TreeMap<Double, Double>();
        calls.forEach(call ->
                millis.merge(Math.floor(call.sent * POINTS_PER_SECOND) / POINTS_PER_SECOND, call.millis(), Math::max));
        return millis.entrySet().stream()
                .map(entry -> new Chart.Point(entry.getKey(), entry.getValue()))
                .toList();
    }
}

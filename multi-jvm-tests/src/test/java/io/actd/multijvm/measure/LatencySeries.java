package io.actd.multijvm.measure;

import java.util.List;
import java.util.Locale;

/** A series of measured times in milliseconds, ascending. */
record LatencySeries(List<Double> millis) {
    LatencySeries {
        millis = millis.stream().sorted().toList();
    }

    static LatencySeries ofNanos(List<Long> nanos) {
        return new LatencySeries(nanos.stream().map(value -> value / 1e6).toList());
    }

    /** The value at a quantile, for example {@code at(0.99)} for the p99. */
    double at(double quantile) {
        int index = (int) Math.ceil(quantile * millis.size()) - 1;
        return millis.get(Math.max(0, index));
    }

    /** The number of values above the limit. */
    long above(double limit) {
        return millis.stream().filter(value -> value > limit).count();
    }

    @Override
    public String toString() {
        if (millis.isEmpty()) {
            return "none";
        }
        return String.format(
                Locale.ROOT,
                "n=%d min=%.1f p50=%.1f p99=%.1f max=%.1f ms",
                millis.size(),
                at(0),
                at(0.5),
                at(0.99),
                at(1));
    }
}

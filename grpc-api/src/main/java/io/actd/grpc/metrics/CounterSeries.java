package io.actd.grpc.metrics;

import io.prometheus.metrics.core.datapoints.CounterDataPoint;
import io.prometheus.metrics.model.registry.Collector;
import io.prometheus.metrics.model.registry.MetricType;
import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import io.prometheus.metrics.model.snapshots.CounterSnapshot.CounterDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricFamilyDescriptor;
import io.prometheus.metrics.model.snapshots.MetricSnapshot;
import io.prometheus.metrics.model.snapshots.UnknownSnapshot;
import io.prometheus.metrics.model.snapshots.UnknownSnapshot.UnknownDataPointSnapshot;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.DoubleAdder;

/**
 * The series of one counter. It keeps their labels validated and sorted, whereas the library's counter does both at
 * each scrape, for more than a thousand series of gRPC's status codes. Thread-safe.
 *
 * <p>The library appends {@code _total} to the name of a counter. Some of etcd's counters lack it, and keep their names
 * by being exported as untyped metrics.
 */
final class CounterSeries implements Collector {
    private record Series(CounterDataPoint value, long createdMillis) {}

    /** A counter of the library would have its own name, settings and map of series. */
    private static final class Count implements CounterDataPoint {
        private final DoubleAdder sum = new DoubleAdder();

        @Override
        public void inc(double amount) {
            sum.add(amount);
        }

        @Override
        public void incWithExemplar(double amount, Labels labels) {
            inc(amount);
        }

        @Override
        public double get() {
            return sum.sum();
        }

        @Override
        public long getLongValue() {
            return sum.longValue();
        }
    }

    private final boolean typed;
    private final String name;
    private final String help;
    private final List<String> labelNames;
    private final Map<Labels, Series> series = new ConcurrentSkipListMap<>();

    CounterSeries(String name, String help, List<String> labelNames) {
        this.typed = name.endsWith("_total");
        this.name = typed ? name.substring(0, name.length() - "_total".length()) : name;
        this.help = help;
        this.labelNames = labelNames;
    }

    CounterDataPoint add(String[] labelValues) {
        var value = new Count();
        series.put(Labels.of(labelNames, List.of(labelValues)), new Series(value, System.currentTimeMillis()));
        return value;
    }

    void remove(String[] labelValues) {
        series.remove(Labels.of(labelNames, List.of(labelValues)));
    }

    @Override
    public MetricFamilyDescriptor getMetricFamilyDescriptor() {
        return MetricFamilyDescriptor.of(typed ? MetricType.COUNTER : MetricType.UNKNOWN, name)
                .build();
    }

    @Override
    public MetricSnapshot collect() {
        if (typed) {
            var counter = CounterSnapshot.builder().name(name).help(help);
            series.forEach((labels, one) ->
                    counter.dataPoint(new CounterDataPointSnapshot(one.value.get(), labels, null, one.createdMillis)));
            return counter.build();
        }
        var untyped = UnknownSnapshot.builder().name(name).help(help);
        series.forEach((labels, one) -> untyped.dataPoint(new UnknownDataPointSnapshot(one.value.get(), labels, null)));
        return untyped.build();
    }
}

package io.actd.grpc.metrics;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.primitives.Doubles;
import io.actd.grpc.metrics.ApiMetrics.Format;
import io.actd.persistence.environment.UncheckedIo;
import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.protocol.ExtensionApi;
import io.actd.protocol.RequestException;
import io.actd.statemachine.operation.Permissions;
import io.actd.statemachine.operation.Permissions.Right;
import io.prometheus.metrics.config.EscapingScheme;
import io.prometheus.metrics.core.datapoints.CounterDataPoint;
import io.prometheus.metrics.core.datapoints.DataPoint;
import io.prometheus.metrics.core.datapoints.DistributionDataPoint;
import io.prometheus.metrics.core.datapoints.GaugeDataPoint;
import io.prometheus.metrics.core.metrics.Counter;
import io.prometheus.metrics.core.metrics.CounterWithCallback;
import io.prometheus.metrics.core.metrics.Gauge;
import io.prometheus.metrics.core.metrics.GaugeWithCallback;
import io.prometheus.metrics.core.metrics.Histogram;
import io.prometheus.metrics.core.metrics.MetricWithFixedMetadata;
import io.prometheus.metrics.expositionformats.ExpositionFormatWriter;
import io.prometheus.metrics.expositionformats.PrometheusProtobufWriter;
import io.prometheus.metrics.expositionformats.PrometheusTextFormatWriter;
import io.prometheus.metrics.instrumentation.jvm.ProcessMetrics;
import io.prometheus.metrics.model.registry.Collector;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.prometheus.metrics.model.snapshots.DataPointSnapshot;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import java.io.ByteArrayOutputStream;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.DoubleSupplier;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The Prometheus registry of one member. Metrics without labels are exported from the start, others once they have a
 * series. Thread-safe.
 */
@ExtensionApi
public final class MetricRegistry {
    private static final Counter DISCARDED_COUNTER =
            Counter.builder().name("discarded").withoutExemplars().build();
    private static final Gauge DISCARDED_GAUGE =
            Gauge.builder().name("discarded").withoutExemplars().build();
    private static final Histogram DISCARDED_HISTOGRAM = Histogram.builder()
            .name("discarded")
            .classicOnly()
            .withoutExemplars()
            .build();

    /** The end of a bucket bound that is an integer. It begins with a literal, for which the search is fast. */
    private static final Pattern INTEGER_BOUND = Pattern.compile("\\.0\"\\}(?<=le=\"\\d{1,7}\\.0\"\\})");

    private static final int USUAL_BYTES = 256 << 10;

    private final PrometheusRegistry registry = new PrometheusRegistry();
    private final List<Function<Viewer, Collector>> perViewer = new CopyOnWriteArrayList<>();

    public CounterDataPoint counter(String name, String help) {
        return counters(name, help).with();
    }

    /** Registers a counter with these label names. It keeps its name even if that does not end with {@code _total}. */
    public MetricFamily<CounterDataPoint> counters(String name, String help, String... labels) {
        var series = new CounterSeries(name, help, List.of(labels));
        registry.register(series);
        return new MetricFamily<>(series::add, series::remove, DISCARDED_COUNTER);
    }

    private static <B extends MetricWithFixedMetadata.Builder<B, ?>> B named(
            B builder, String name, String help, String[] labels) {
        return builder.name(name).help(help).labelNames(labels);
    }

    /** Registers a counter that is read at each scrape; its name ends with {@code _total}. */
    public void counter(String name, String help, DoubleSupplier source) {
        counters(name, help, List.of(), series -> series.call(source.getAsDouble()));
    }

    public void counters(String name, String help, List<String> labels, Consumer<CounterWithCallback.Callback> source) {
        named(CounterWithCallback.builder(), name, help, labels.toArray(String[]::new))
                .callback(source)
                .register(registry);
    }

    public GaugeDataPoint gauge(String name, String help) {
        return gauges(name, help).with();
    }

    public MetricFamily<GaugeDataPoint> gauges(String name, String help, String... labels) {
        var gauge =
                named(Gauge.builder(), name, help, labels).withoutExemplars().register(registry);
        return new MetricFamily<>(gauge::labelValues, gauge::remove, DISCARDED_GAUGE);
    }

    /** Registers a gauge that is read at each scrape; the source may be slow, but must not fail. */
    public void gauge(String name, String help, DoubleSupplier source) {
        gauges(name, help, List.of(), series -> series.call(source.getAsDouble()));
    }

    public void gauges(String name, String help, List<String> labels, Consumer<GaugeWithCallback.Callback> source) {
        named(GaugeWithCallback.builder(), name, help, labels.toArray(String[]::new))
                .callback(source)
                .register(registry);
    }

    /** Registers a gauge whose labels name clients or keys, and so depend on who scrapes it. */
    public void gaugesPerViewer(
            String name, String help, List<String> labels, BiConsumer<Viewer, GaugeWithCallback.Callback> source) {
        perViewer.add(viewer -> named(GaugeWithCallback.builder(), name, help, labels.toArray(String[]::new))
                .callback(series -> source.accept(viewer, series))
                .build());
    }

    /** Registers a gauge that is always 1, and carries its information in a label. */
    public void info(String name, String help, String label, String value) {
        gauges(name, help, label).with(value).set(1);
    }

    public DistributionDataPoint histogram(String name, String help, HistogramBuckets buckets) {
        return histograms(name, help, buckets).with();
    }

    public MetricFamily<DistributionDataPoint> histograms(
            String name, String help, HistogramBuckets buckets, String... labels) {
        var histogram = named(Histogram.builder(), name, help, labels)
                .classicOnly()
                .classicUpperBounds(Doubles.toArray(buckets.bounds()))
                .withoutExemplars()
                .register(registry);
        return new MetricFamily<>(histogram::labelValues, histogram::remove, DISCARDED_HISTOGRAM);
    }

    /** Adds the {@code process_} metrics of the Prometheus client. */
    public void registerProcessMetrics() {
        ProcessMetrics.builder().register(registry);
    }

    /** Returns the current series of the metric with this name; none if it is not registered. */
    public <D extends DataPointSnapshot> Stream<D> read(String name, Class<D> type) {
        return registry.scrape(known -> name.equals(known) || name.equals(known + "_total")).stream()
                .flatMap(metric -> metric.getDataPoints().stream())
                .map(type::cast);
    }

    /** Returns all metrics in an exposition format. The sources of gauges and counters run on this thread. */
    public byte[] scrape(Format format, Viewer viewer) {
        return switch (format) {
            case TEXT ->
                asEtcd(new String(encode(PrometheusTextFormatWriter.create(), viewer), UTF_8))
                        .getBytes(UTF_8);
            case PROTOBUF -> encode(new PrometheusProtobufWriter(), viewer);
        };
    }

    /**
     * Rewrites the text format so that integers have no fraction, and untyped metrics are counters. Scripts match lines
     * such as {@code etcd_server_is_leader 1}, and some collectors drop untyped metrics.
     */
    private static String asEtcd(String text) {
        return INTEGER_BOUND
                .matcher(text.replace(".0\n", "\n"))
                .replaceAll("\"}")
                .replace(" untyped\n", " counter\n");
    }

    private byte[] encode(ExpositionFormatWriter writer, Viewer viewer) {
        var all = Stream.concat(registry.scrape().stream(), perViewer.stream().map(gauge -> gauge.apply(viewer)
                .collect()));
        var snapshots = new MetricSnapshots(all.toList());
        var out = new ByteArrayOutputStream(USUAL_BYTES);
        UncheckedIo.run(() -> writer.write(out, snapshots, EscapingScheme.UNDERSCORE_ESCAPING));
        return out.toByteArray();
    }

    /** A labelled metric with a bounded number of series: clients and peers choose some label values. Thread-safe. */
    public static final class MetricFamily<D extends DataPoint> {
        public static final int MAX_SERIES = 2000;
        public static final int MAX_LABEL_CHARS = 512;

        private final Function<String[], D> add;
        private final Consumer<String[]> remove;
        private final D discarded;
        private final Map<List<String>, D> series = new ConcurrentHashMap<>();

        /**
         * Wraps a metric that has no series yet.
         *
         * @param add creates the series with these label values
         * @param remove deletes it
         * @param discarded an unregistered data point, which receives the values of series beyond the limits
         */
        MetricFamily(Function<String[], D> add, Consumer<String[]> remove, D discarded) {
            this.add = add;
            this.remove = remove;
            this.discarded = discarded;
        }

        /** Returns the series with these label values; it is exported from the first call on. */
        public D with(String... labelValues) {
            var labels = List.of(labelValues);
            var known = series.get(labels);
            if (known != null) return known;
            if (String.join("", labels).length() > MAX_LABEL_CHARS || series.size() >= MAX_SERIES) return discarded;
            return series.computeIfAbsent(labels, any -> add.apply(labelValues));
        }

        /** Stops exporting the series with these label values, if there is one. */
        public void remove(String... labelValues) {
            series.computeIfPresent(List.of(labelValues), (labels, removed) -> {
                remove.accept(labelValues);
                return null;
            });
        }
    }

    /**
     * Who scrapes the metrics. A label may name a client or a key only if the API would tell that name to this caller.
     *
     * @param permissions null for a caller who may know no name
     */
    public record Viewer(@Nullable Permissions permissions) {
        /** Sees no name. */
        public static final Viewer ANONYMOUS = new Viewer(null);

        /**
         * Returns the label value in place of a name that must not be shown, for the series at this index from 0. No
         * key has this label, because the label of a key escapes its apostrophes.
         */
        public static String placeholder(int index) {
            return "'hidden-" + (index + 1) + "'";
        }

        /** Returns whether the caller has the right to monitor or the root role, or authentication is disabled. */
        public boolean isMonitor() {
            try {
                return permissions != null && permissions.has(Right.MONITOR);
            } catch (RequestException invalidToken) {
                return false;
            }
        }

        /** Returns whether the caller may read all keys of the range. */
        public boolean mayRead(KeyRange range) {
            try {
                return permissions != null && permissions.mayRead(range);
            } catch (RequestException notLoggedIn) {
                return false;
            }
        }
    }
}

package io.actd.node.metrics;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import com.google.protobuf.UnknownFieldSet;
import io.actd.grpc.metrics.ApiMetrics.Format;
import io.actd.grpc.metrics.HistogramBuckets;
import io.actd.grpc.metrics.MetricRegistry;
import io.actd.grpc.metrics.MetricRegistry.MetricFamily;
import io.actd.grpc.metrics.MetricRegistry.Viewer;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class MetricRegistryTest {
    private final MetricRegistry registry = new MetricRegistry();

    static String text(MetricRegistry registry) {
        return new String(registry.scrape(Format.TEXT, Viewer.ANONYMOUS), UTF_8);
    }

    @Test
    void namesThatBreakPrometheusConventions_areKeptInBothFormats() throws IOException {
        registry.counter("etcd_server_health_success", "h").inc();
        registry.gauge("etcd_debugging_mvcc_keys_total", "k").set(2);
        assertEquals("""
                # HELP etcd_debugging_mvcc_keys_total k
                # TYPE etcd_debugging_mvcc_keys_total gauge
                etcd_debugging_mvcc_keys_total 2
                # HELP etcd_server_health_success h
                # TYPE etcd_server_health_success counter
                etcd_server_health_success 1
                """, text(registry));

        var names = new ArrayList<String>();
        var protobuf = new ByteArrayInputStream(registry.scrape(Format.PROTOBUF, Viewer.ANONYMOUS));
        for (var family = UnknownFieldSet.newBuilder(); family.mergeDelimitedFrom(protobuf); family.clear()) {
            names.add(family.build()
                    .getField(1)
                    .getLengthDelimitedList()
                    .getFirst()
                    .toStringUtf8());
        }
        assertEquals(List.of("etcd_debugging_mvcc_keys_total", "etcd_server_health_success"), names);
    }

    @Test
    void integerSamples_loseFractionButLabelsDoNot() {
        registry.histograms("h", "h", HistogramBuckets.doubling(0.5, 2), "version")
                .with("3.0")
                .observe(10);
        assertEquals("""
                # HELP h h
                # TYPE h histogram
                h_bucket{version="3.0",le="0.5"} 0
                h_bucket{version="3.0",le="1"} 0
                h_bucket{version="3.0",le="+Inf"} 1
                h_count{version="3.0"} 1
                h_sum{version="3.0"} 10
                """, text(registry));
    }

    @Test
    void labelsThatClientsChoose_areLimitedInNumberAndLength() {
        var family = registry.counters("calls_total", "Calls.", "version");
        family.with("x".repeat(MetricFamily.MAX_LABEL_CHARS + 1)).inc();
        for (int i = 0; i < MetricFamily.MAX_SERIES + 10; i++) {
            family.with("v" + i).inc();
        }
        family.with("v0").inc();

        var text = text(registry);
        var series = text.lines().filter(line -> line.startsWith("calls")).toList();
        assertEquals(MetricFamily.MAX_SERIES, series.size());
        assertEquals("calls_total{version=\"v0\"} 2", series.getFirst());
        assertFalse(text.contains("xxx"));
    }
}

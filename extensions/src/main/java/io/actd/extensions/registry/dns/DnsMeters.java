package io.actd.extensions.registry.dns;

import io.actd.grpc.metrics.MetricRegistry;
import io.actd.grpc.metrics.MetricRegistry.MetricFamily;
import io.prometheus.metrics.core.datapoints.CounterDataPoint;

/** The metrics of the DNS server. Thread-safe. */
final class DnsMeters {
    final MetricFamily<CounterDataPoint> responses;
    final CounterDataPoint truncatedResponses;
    final CounterDataPoint droppedPackets;

    /** The reason is {@code invalid} or {@code memory}. */
    final MetricFamily<CounterDataPoint> skippedKeys;

    DnsMeters(MetricRegistry registry) {
        responses = registry.counters("actd_dns_responses_total", "DNS responses by response code.", "rcode");
        truncatedResponses = registry.counter("actd_dns_truncated_total", "DNS responses with the TC flag.");
        droppedPackets = registry.counter("actd_dns_dropped_total", "DNS packets that got no response.");
        skippedKeys = registry.counters("actd_dns_skipped_keys_total", "Keys that DNS did not publish.", "reason");
    }
}

package io.actd.extensions.registry;

import io.actd.extensions.registry.dns.DnsMetrics;
import io.actd.grpc.metrics.MetricFamily;
import io.actd.grpc.metrics.MetricRegistry;
import io.prometheus.metrics.core.datapoints.CounterDataPoint;

/** The metrics of the DNS server. */
final class DnsMeters implements DnsMetrics {
    private final MetricFamily<CounterDataPoint> responses;
    private final CounterDataPoint truncatedResponses;
    private final CounterDataPoint droppedPackets;
    private final MetricFamily<CounterDataPoint> skippedKeys;

    DnsMeters(MetricRegistry registry) {
        responses = registry.counters("actd_dns_responses_total", "DNS responses by response code.", "rcode");
        truncatedResponses = registry.counter("actd_dns_truncated_total", "DNS responses with the TC flag.");
        droppedPackets = registry.counter("actd_dns_dropped_total", "DNS packets that got no response.");
        skippedKeys = registry.counters("actd_dns_skipped_keys_total", "Keys that DNS did not publish.", "reason");
    }

    @Override
    public void responded(String rcode, boolean truncated) {
        responses.with(rcode).inc();
        if (truncated) truncatedResponses.inc();
    }

    @Override
    public void dropped() {
        droppedPackets.inc();
    }

    @Override
    public void skipped(String reason) {
        skippedKeys.with(reason).inc();
    }
}

package io.actd.node.metrics;

import com.google.protobuf.TextFormat;
import io.actd.protocol.extension.QuotaUsage;
import io.prometheus.metrics.core.datapoints.GaugeDataPoint;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/** The usage and limits of each prefix quota, read at each scrape. A limit of 0 has no series, so ratios stay finite. */
final class QuotaGauges {
    private final MetricFamily<GaugeDataPoint> used;
    private final MetricFamily<GaugeDataPoint> limits;
    private Set<String> exported = Set.of();

    QuotaGauges(MetricRegistry registry) {
        used = registry.gauges(
                "actd_quota_used", "Keys or bytes under a prefix that has a quota.", "prefix", "resource");
        limits =
                registry.gauges("actd_quota_limit", "Limit of a prefix quota, in keys or bytes.", "prefix", "resource");
    }

    synchronized void update(List<QuotaUsage> quotas) {
        var current = quotas.stream().map(QuotaGauges::label).collect(Collectors.toSet());
        for (var prefix : exported) {
            if (current.contains(prefix)) continue;
            for (var resource : List.of("keys", "bytes")) {
                used.remove(prefix, resource);
                limits.remove(prefix, resource);
            }
        }
        exported = current;
        for (var usage : quotas) {
            set(label(usage), "keys", usage.getKeys(), usage.getQuota().getMaxKeys());
            set(label(usage), "bytes", usage.getLiveBytes(), usage.getQuota().getMaxBytes());
        }
    }

    private void set(String prefix, String resource, long usage, long limit) {
        used.with(prefix, resource).set((double) usage);
        if (limit > 0) limits.with(prefix, resource).set((double) limit);
        else limits.remove(prefix, resource);
    }

    private static String label(QuotaUsage usage) {
        return TextFormat.escapeBytes(usage.getQuota().getPrefix());
    }
}

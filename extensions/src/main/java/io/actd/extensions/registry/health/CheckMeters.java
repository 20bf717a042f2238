package io.actd.extensions.registry.health;

import io.actd.grpc.metrics.MetricRegistry;
import io.prometheus.metrics.core.datapoints.CounterDataPoint;
import io.prometheus.metrics.core.datapoints.GaugeDataPoint;

/** The metrics of health checks. Their gauges are 0 on a follower. Thread-safe. */
final class CheckMeters {
    private final GaugeDataPoint passing;
    private final GaugeDataPoint critical;

    /** The definitions that are not run because of a limit. */
    final GaugeDataPoint skipped;

    final CounterDataPoint successes;
    final CounterDataPoint failures;
    final CounterDataPoint failedWrites;

    CheckMeters(MetricRegistry registry) {
        var checks = registry.gauges("actd_health_checks", "Health checks on the leader, by state.", "status");
        passing = checks.with("passing");
        critical = checks.with("critical");
        skipped = checks.with("skipped");
        var probes = registry.counters("actd_health_probes_total", "Probes of health checks.", "result");
        successes = probes.with("success");
        failures = probes.with("failure");
        failedWrites = registry.counter(
                "actd_health_write_failures_total", "Changes of a health check's state that could not be stored.");
    }

    void addChecks(boolean arePassing, int delta) {
        (arePassing ? passing : critical).inc(delta);
    }
}

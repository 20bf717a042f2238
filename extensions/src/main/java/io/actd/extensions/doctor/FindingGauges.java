package io.actd.extensions.doctor;

import com.google.common.collect.ImmutableMultiset;
import io.actd.grpc.metrics.MetricRegistry;
import io.actd.protocol.extension.DiagnoseResponse;
import io.actd.protocol.extension.Finding;
import java.util.List;

/** Exports how many findings each check had in the last diagnosis, but none of their texts. Thread-safe. */
final class FindingGauges {
    private record Labels(String check, String level) {
        static Labels of(Finding finding) {
            return new Labels(finding.getCheck(), finding.getCritical() ? "critical" : "warning");
        }
    }

    private volatile ImmutableMultiset<Labels> findings = ImmutableMultiset.of();
    private volatile long unixMillis;

    FindingGauges(MetricRegistry metrics) {
        metrics.gauges(
                "actd_doctor_findings",
                "Findings in this member's last diagnosis of the cluster.",
                List.of("check", "level"),
                series -> findings.forEachEntry((labels, count) -> series.call(count, labels.check, labels.level)));
        metrics.gauge(
                "actd_doctor_last_diagnosis_timestamp_seconds",
                "Unix time of this member's last diagnosis of the cluster; 0 before the first.",
                () -> unixMillis / 1e3);
    }

    void set(DiagnoseResponse diagnosis) {
        findings =
                diagnosis.getFindingsList().stream().map(Labels::of).collect(ImmutableMultiset.toImmutableMultiset());
        unixMillis = diagnosis.getUnixMillis();
    }
}

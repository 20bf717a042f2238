package io.actd.node.metrics;

import io.actd.actors.api.ReadApi;
import io.actd.persistence.state.MemberIds;
import io.actd.protocol.api.AlarmMember;
import io.actd.protocol.api.AlarmType;
import io.prometheus.metrics.core.datapoints.GaugeDataPoint;
import java.util.HashSet;
import java.util.Set;

/** The active alarms, read at each scrape (spec operations.md §8.4). Cleared alarms report 0. */
final class AlarmGauges {
    private final MetricFamily<GaugeDataPoint> alarms;
    private final Set<AlarmMember> exported = new HashSet<>();

    AlarmGauges(MetricRegistry registry) {
        alarms = registry.gauges(
                "etcd_debugging_server_alarms",
                "Whether the alarm is active (1) or cleared (0).",
                "server_id",
                "alarm_type");
    }

    synchronized void update(ReadApi member) {
        var active = member.state().alarms().active(AlarmType.NONE);
        exported.addAll(active);
        for (var alarm : exported) {
            alarms.with(MemberIds.hex(alarm.getMemberID()), alarm.getAlarm().name())
                    .set(active.contains(alarm) ? 1 : 0);
        }
    }
}

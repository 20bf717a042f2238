package io.actd.extensions.timeline;

import io.actd.grpc.metrics.MetricRegistry;
import io.actd.grpc.metrics.MetricRegistry.Viewer;
import io.actd.protocol.extension.ClientLoad;
import java.util.List;
import java.util.function.ToDoubleBiFunction;

/** The metrics of the busiest clients and of the slowest request. They are computed at each scrape. */
record ActivityGauges(MetricRegistry registry, RecentActivity activity) {
    private static final int MAX_CLIENTS = 10;

    void register() {
        perClient("actd_client_share", "A client's part of the recent work.", (load, seconds) -> load.getShare());
        perClient(
                "actd_client_requests_per_second",
                "A client's recent requests.",
                (load, seconds) -> load.getRequests() / seconds);
        perClient(
                "actd_client_rejections_per_second",
                "A client's recent rejections.",
                (load, seconds) -> load.getRejections() / seconds);
        perClient(
                "actd_client_queue_seconds",
                "A client's recent queue time per request.",
                (load, seconds) -> load.getQueueSeconds() / Math.max(1, load.getRequests()));
        registry.gauges(
                "actd_slowest_request_seconds", "Times of the slowest recent request.", List.of("phase"), series -> {
                    var report = activity.report(0);
                    if (report.getSlowestCount() == 0) return;
                    var slowest = report.getSlowest(0);
                    series.call(slowest.getSeconds(), "total");
                    series.call(slowest.getQueueSeconds(), "queue");
                    series.call(slowest.getReadIndexSeconds(), "read_index");
                    series.call(slowest.getLogSeconds(), "log");
                    series.call(slowest.getReadSeconds(), "read");
                });
    }

    private void perClient(String name, String help, ToDoubleBiFunction<ClientLoad, Double> value) {
        registry.gaugesPerViewer(name, help, List.of("client"), (viewer, series) -> {
            var report = activity.report(MAX_CLIENTS);
            for (int i = 0; i < report.getClientsCount(); i++) {
                var load = report.getClients(i);
                boolean named = viewer.isMonitor() || load.getClient().equals(RecentActivity.OTHERS);
                series.call(
                        value.applyAsDouble(load, report.getSeconds()),
                        named ? load.getClient() : Viewer.placeholder(i));
            }
        });
    }
}

package io.actd.node.metrics;

import io.actd.grpc.metrics.MetricRegistry;
import io.actd.protocol.extension.ClientLoad;
import io.actd.requests.RequestProcessor;
import io.actd.requests.activity.ActivityListener;
import io.actd.statemachine.operation.Operation.Priority;
import java.util.List;
import java.util.Locale;
import java.util.function.ToDoubleBiFunction;

/** The scheduler's queues, the busiest clients and the slowest request, read at each scrape. */
record ClientGauges(MetricRegistry registry, RequestProcessor processor) {
    private static final int MAX_CLIENTS = 10;

    static String label(Priority priority) {
        return priority.name().toLowerCase(Locale.ROOT);
    }

    void register() {
        registry.gauges("actd_scheduler_waiting", "Tasks that wait for their turn.", List.of("class"), series -> {
            for (var priority : Priority.values())
                series.call(processor.scheduler().waiting(priority), label(priority));
        });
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
                    var report = ActivityListener.activityOf(processor).report(0);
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
        registry.gauges(name, help, List.of("client"), series -> {
            var report = ActivityListener.activityOf(processor).report(MAX_CLIENTS);
            for (var load : report.getClientsList())
                series.call(value.applyAsDouble(load, report.getSeconds()), load.getClient());
        });
    }
}

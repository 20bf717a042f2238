package io.actd.node.metrics;

import com.sun.management.UnixOperatingSystemMXBean;
import io.actd.actors.member.MemberApi;
import io.actd.actors.peer.PeerMetrics;
import io.actd.grpc.metrics.ApiMetrics;
import io.actd.grpc.metrics.MetricRegistry;
import io.actd.node.config.NodeConfig;
import io.actd.node.log.LogOutput;
import io.actd.node.tracing.Tracing;
import io.actd.requests.RequestProcessor;
import io.actd.statemachine.operation.Operation.Priority;
import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.function.DoubleSupplier;
import org.jspecify.annotations.Nullable;

/**
 * All metrics of a node. The API layer, the peer network and the member record into it; {@link #bind} adds the member's
 * state.
 *
 * @param registry extensions add their metrics to it
 * @param api also renders {@code /metrics}
 * @param tracing null if tracing is disabled
 */
public record NodeMetrics(
        MetricRegistry registry,
        MemberMeters member,
        PeerMetrics peers,
        ApiMetrics api,
        @Nullable Tracing tracing) {
    /** Registers all metrics, and starts the span exporter if tracing is enabled. */
    public static NodeMetrics create(NodeConfig config) {
        var registry = new MetricRegistry();
        // The OpenTelemetry SDK is loaded only if tracing is enabled.
        var tracing = config.flags().bool("enable-distributed-tracing") ? new Tracing(config.flags()) : null;
        var member = new MemberMeters(registry, config.observability().slowApply(), tracing);
        var api = new ApiMeters(registry, member, config.observability(), tracing);
        registry.counter("actd_log_dropped_total", "Log lines dropped.", LogOutput::droppedLines);
        registry.registerProcessMetrics();
        registerGoRuntime(registry);
        return new NodeMetrics(registry, member, new PeerMeters(registry), api, tracing);
    }

    /** Exports the JVM's figures under the names that etcd's dashboards query (spec operations.md §8.5). */
    private static void registerGoRuntime(MetricRegistry registry) {
        var jvm = Runtime.getRuntime();
        DoubleSupplier threads = () -> ManagementFactory.getThreadMXBean().getThreadCount();
        DoubleSupplier heapUsed = () -> (double) (jvm.totalMemory() - jvm.freeMemory());
        registry.gauge("go_goroutines", "Live JVM threads.", threads);
        registry.gauge("go_threads", "Live JVM threads.", threads);
        registry.gauge("go_memstats_alloc_bytes", "Heap in use.", heapUsed);
        registry.gauge("go_memstats_heap_inuse_bytes", "Heap in use.", heapUsed);
        registry.gauge("go_memstats_sys_bytes", "Heap committed by the JVM.", jvm::totalMemory);
        var version = "java" + Runtime.version().feature();
        registry.info("go_info", "The Java version.", "version", version);
        registry.info("etcd_server_go_version", "The Java version.", "server_go_version", version);
        if (ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean os) {
            registry.gauge("os_fd_used", "Open file descriptors.", os::getOpenFileDescriptorCount);
            registry.gauge("os_fd_limit", "Limit of file descriptors.", os::getMaxFileDescriptorCount);
        }
    }

    /** Flushes pending spans and stops the span exporter, if any. */
    public void close() {
        if (tracing != null) tracing.close();
    }

    /**
     * Registers the gauges of the member's state and of its queues. Call it once, before {@code /metrics} is served.
     */
    public void bind(NodeConfig config, MemberApi running, RequestProcessor processor) {
        new MemberGauges(registry, running).register(config);
        new StateGauges(registry).register(running);
        registry.gauges("actd_scheduler_waiting", "Tasks that wait for their turn.", List.of("class"), series -> {
            for (var priority : Priority.values()) {
                series.call(processor.scheduler().waiting(priority), ApiMeters.label(priority));
            }
        });
    }
}

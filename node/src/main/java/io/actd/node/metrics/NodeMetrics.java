package io.actd.node.metrics;

import io.actd.statemachine.operation.Operation.Priority;
import java.util.List;
import com.sun.management.UnixOperatingSystemMXBean;
import io.actd.actors.api.MemberMetrics;
import io.actd.actors.member.MemberApi;
import io.actd.actors.peer.PeerMetrics;
import io.actd.grpc.metrics.ApiMetrics;
import io.actd.grpc.metrics.MetricRegistry;
import io.actd.node.config.NodeConfig;
import io.actd.node.log.LogOutput;
import io.actd.node.tracing.Tracing;
import io.actd.requests.RequestProcessor;
import java.lang.management.ManagementFactory;
import java.util.function.DoubleSupplier;
import org.jspecify.annotations.Nullable;

/**
 * All metrics of a node. The API layer, the peer network and the member record into it; {@link #bind} adds the member's
 * state.
 */
public final class NodeMetrics {
    private final MemberMeters member;
    private final PeerMeters peers;
    private final ApiMeters api;
    private final MetricRegistry registry = new MetricRegistry();
    private final @Nullable Tracing tracing;

    /** Registers all metrics, and starts the span exporter if tracing is enabled. */
    public NodeMetrics(NodeConfig config) {
        // The OpenTelemetry SDK is loaded only if tracing is enabled.
        tracing = config.flags().bool("enable-distributed-tracing") ? new Tracing(config.flags()) : null;
        var defrags = new DefragMeters(registry);
        member = new MemberMeters(registry, defrags, config.observability().slowApply(), tracing);
        peers = new PeerMeters(registry);
        api = new ApiMeters(
                registry,
                defrags,
                config.observability().extensiveMetrics(),
                config.observability().slowUnaryRequest(),
                tracing);
        registry.counter("actd_log_dropped_total", "Log lines dropped.", LogOutput::droppedLines);
        registry.registerProcessMetrics();
        registerGoRuntime();
    }

    /** Exports the JVM's figures under the names that etcd's dashboards query (spec operations.md §8.5). */
    private void registerGoRuntime() {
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

    public MemberMetrics member() {
        return member;
    }

    public PeerMetrics peers() {
        return peers;
    }

    /** Returns the recorder for the API layer, which also renders {@code /metrics}. */
    public ApiMetrics api() {
        return api;
    }

    /** Returns the registry, to which extensions add their metrics. */
    public MetricRegistry registry() {
        return registry;
    }

    /** Flushes pending spans and stops the span exporter, if any. */
    public void close() {
        if (tracing != null) tracing.close();
    }

/** Registers the gauges of the member's state and of its queues. Call it once, before {@code /metrics} is served. */
    public void bind(NodeConfig config, MemberApi running, RequestProcessor processor) {
new MemberGauges(registry, running).register(config);
new StateGauges(registry).register(running);
registry.gauges("actd_scheduler_waiting", "Tasks that wait for their turn.", List.of("class"), series -> {
for (var priority : Priority.values()) series.call(processor.scheduler().waiting(priority), ApiMeters.label(priority));
});
    }

    /** Returns for how long the current sync of the WAL has been running; 0 if there is none. */
    public long pendingFsyncMillis() {
        return member.pendingFsyncMillis();
    }
}

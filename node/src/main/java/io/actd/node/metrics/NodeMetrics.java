package io.actd.node.metrics;

import io.actd.actors.api.MemberMetrics;
import io.actd.actors.member.MemberApi;
import io.actd.actors.peer.PeerMetrics;
import io.actd.grpc.metrics.ApiMetrics;
import io.actd.node.config.NodeConfig;
import io.actd.node.dns.DnsMetrics;
import io.actd.node.health.CheckMetrics;
import io.actd.node.tracing.Tracing;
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
    private final MemberGauges gauges;
    private final MetricRegistry registry = new MetricRegistry();
    private final @Nullable Tracing tracing;

    /** Registers all metrics, and starts the span exporter if tracing is enabled. */
    public NodeMetrics(NodeConfig config) {
        // The OpenTelemetry SDK is loaded only if tracing is enabled.
        tracing = config.observability().tracing().isPresent()
                ? new Tracing(config.observability().tracing().get())
                : null;
        var defrags = new DefragMeters(registry);
        member = new MemberMeters(registry, defrags, config.observability().slowApply(), tracing);
        peers = new PeerMeters(registry);
        api = new ApiMeters(
                registry,
                defrags,
                member,
                config.observability().extensiveMetrics(),
                config.observability().slowUnaryRequest(),
                tracing);
        gauges = new MemberGauges(registry, config);
        ProcessMetrics.register(registry);
    }

    /** Returns the recorder for the member's actors. */
    public MemberMetrics member() {
        return member;
    }

    /** Returns the recorder for the peer network. */
    public PeerMetrics peers() {
        return peers;
    }

    /** Returns the recorder for the API layer, which also renders {@code /metrics}. */
    public ApiMetrics api() {
        return api;
    }

    /** Registers the metrics of health checks, and returns their recorder. Call it at most once. */
    public CheckMetrics registerHealthChecks() {
        return new CheckMeters(registry);
    }

    /** Flushes pending spans and stops the span exporter, if any. */
    public void close() {
        if (tracing != null) tracing.close();
    }

    /** Registers the counter of dropped audit log lines. */
    public void bindAuditLog(DoubleSupplier dropped) {
        registry.counter("actd_audit_dropped_total", "Audit log lines dropped.", dropped);
    }

    /** Registers the metrics of the DNS server, and returns their recorder. */
    public DnsMetrics registerDns() {
        return new DnsMeters(registry);
    }

    /** Binds the gauges of the member's state, which report 0 until then. */
    public void bind(MemberApi running) {
        gauges.bind(running);
    }
}

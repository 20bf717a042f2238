package io.actd.node.metrics;

import io.actd.actors.api.MemberMetrics;
import io.actd.actors.member.MemberApi;
import io.actd.actors.peer.PeerMetrics;
import io.actd.grpc.metrics.ApiMetrics;
import io.actd.node.config.NodeConfig;
import io.actd.node.tracing.Tracing;
import java.util.function.DoubleSupplier;
import org.jspecify.annotations.Nullable;

/** All metrics of a node. The API layer and the member report to it; {@link #show} adds the state of the member once it runs. */
public final class NodeMetrics {
    private final MemberMeters member;
    private final PeerMeters peers;
    private final ApiMeters api;
    private final MemberGauges gauges;
    private final MetricRegistry registry = new MetricRegistry();
    private final @Nullable Tracing tracing;

    public NodeMetrics(NodeConfig config) {
        // The SDK is loaded only if calls are traced.
        tracing = config.tracing().isPresent() ? new Tracing(config.tracing().get()) : null;
        member = new MemberMeters(registry, config.warnings().apply(), tracing);
        peers = new PeerMeters(registry);
        api = new ApiMeters(
                registry, config.extensiveMetrics(), config.warnings().unaryRequest(), tracing);
        gauges = new MemberGauges(registry, config);
        ProcessMetrics.register(registry);
    }

    public MemberMetrics member() {
        return member;
    }

    public PeerMetrics peers() {
        return peers;
    }

    /** Its {@code exposition} is the body of {@code /metrics}. */
    public ApiMetrics api() {
        return api;
    }

    /** Nothing is reported any more. */
    public void close() {
        if (tracing != null) tracing.close();
    }

    /** @param dropped lines that the audit log has lost */
    public void showAudit(DoubleSupplier dropped) {
        registry.counter("actd_audit_dropped_total", "Lines that the audit log had no room for.", dropped);
    }

    /** Gauges of the member's state show 0 before this call. */
    public void show(MemberApi running) {
        gauges.show(running);
    }
}

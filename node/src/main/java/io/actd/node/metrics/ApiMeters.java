package io.actd.node.metrics;

import static io.prometheus.metrics.model.snapshots.Unit.nanosToSeconds;

import com.google.common.util.concurrent.RateLimiter;
import com.google.protobuf.Descriptors.MethodDescriptor;
import io.actd.actors.api.MemberCounter;
import io.actd.grpc.metrics.ApiMetrics;
import io.actd.grpc.metrics.HistogramBuckets;
import io.actd.grpc.metrics.MetricRegistry;
import io.actd.grpc.metrics.MetricRegistry.MetricFamily;
import io.actd.grpc.metrics.MetricRegistry.Viewer;
import io.actd.node.config.NodeConfig.Observability;
import io.actd.node.tracing.Tracing;
import io.actd.protocol.api.Rpc;
import io.actd.requests.GrpcStatus;
import io.actd.requests.Limit;
import io.actd.statemachine.operation.Operation.Priority;
import io.prometheus.metrics.core.datapoints.CounterDataPoint;
import io.prometheus.metrics.core.datapoints.DistributionDataPoint;
import io.prometheus.metrics.core.datapoints.GaugeDataPoint;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The metrics of the API layer (spec operations.md §8.1, §8.3, §8.5). */
final class ApiMeters extends Meters implements ApiMetrics {
    private static final String[] METHOD = {"grpc_type", "grpc_service", "grpc_method"};

    /** The {@code type} label of {@code etcd_server_request_duration_seconds}, by gRPC method. */
    private static final Map<String, String> REQUESTS = Map.of(
            "Range", "Range",
            "Put", "Put",
            "DeleteRange", "DeleteRange",
            "Txn", "Txn",
            "Compact", "Compaction",
            "LeaseGrant", "LeaseGrant",
            "LeaseRevoke", "LeaseRevoke");

    private static final Logger log = LoggerFactory.getLogger(ApiMeters.class);

    private final Duration slowUnary;

    /** A line costs more than a call, so a line for each slow call would make a slow member much slower. */
    private final RateLimiter slowCallWarnings = RateLimiter.create(5);

    private final MetricFamily<CounterDataPoint> started =
            registry.counters("grpc_server_started_total", "RPCs started.", METHOD);
    private final MetricFamily<CounterDataPoint> handled = registry.counters(
            "grpc_server_handled_total",
            "RPCs completed, by status code.",
            "grpc_type",
            "grpc_service",
            "grpc_method",
            "grpc_code");
    private final MetricFamily<CounterDataPoint> messagesReceived =
            registry.counters("grpc_server_msg_received_total", "gRPC messages received from clients.", METHOD);
    private final MetricFamily<CounterDataPoint> messagesSent =
            registry.counters("grpc_server_msg_sent_total", "gRPC messages sent to clients.", METHOD);
    private final @Nullable MetricFamily<DistributionDataPoint> handlingTimes;
    private final CounterDataPoint bytesReceived = registry.counter(
            "etcd_network_client_grpc_received_bytes_total", "Bytes received from gRPC and JSON clients.");
    private final CounterDataPoint bytesSent =
            registry.counter("etcd_network_client_grpc_sent_bytes_total", "Bytes sent to gRPC and JSON clients.");
    private final MemberMeters member;
    private final MetricFamily<CounterDataPoint> clientRequests = registry.counters(
            "etcd_server_client_requests_total", "Client requests by API version.", "type", "client_api_version");
    private final MetricFamily<DistributionDataPoint> ranges = registry.histograms(
            "etcd_server_range_duration_seconds", "Time to read a range.", HistogramBuckets.B3, "success");
    private final DistributionDataPoint successfulRanges = ranges.with("true");
    private final DistributionDataPoint hashes =
            registry.histogram("etcd_mvcc_hash_duration_seconds", "Time to hash the store.", HistogramBuckets.B7);
    private final DistributionDataPoint hashesUpToRevision = registry.histogram(
            "etcd_mvcc_hash_rev_duration_seconds", "Time to hash up to a revision.", HistogramBuckets.B7);
    private final CounterDataPoint healthSuccess =
            registry.counter("etcd_server_health_success", "Successful /health checks.");
    private final CounterDataPoint healthFailures =
            registry.counter("etcd_server_health_failures", "Failed /health checks.");
    private final MetricFamily<DistributionDataPoint> requests = registry.histograms(
            "etcd_server_request_duration_seconds",
            "Latency of requests, by type.",
            HistogramBuckets.B1,
            "type",
            "success");
    private final MetricFamily<GaugeDataPoint> check =
            registry.gauges("etcd_server_healthcheck", "Whether the last health check succeeded.", "type", "name");
    private final MetricFamily<CounterDataPoint> checks =
            registry.counters("etcd_server_healthchecks_total", "Health checks, by result.", "type", "name", "status");
    private final @Nullable Tracing tracing;
    private final Map<Limit, CounterDataPoint> limits = new EnumMap<>(Limit.class);
    private final Map<Priority, DistributionDataPoint> queueTimes = new EnumMap<>(Priority.class);
    private final Map<Priority, CounterDataPoint> rejections = new EnumMap<>(Priority.class);

    /**
     * Registers the metrics of the client API.
     *
     * @param tracing null if tracing is disabled
     */
    ApiMeters(MetricRegistry registry, MemberMeters member, Observability settings, @Nullable Tracing tracing) {
        super(registry);
        this.member = member;
        this.tracing = tracing;
        this.slowUnary = settings.slowUnaryRequest();

        handlingTimes = settings.extensiveMetrics()
                ? registry.histograms(
                        "grpc_server_handling_seconds", "Latency of RPCs.", HistogramBuckets.HANDLING, METHOD)
                : null;
        var limitsReached =
                registry.counters("actd_client_limits_total", "Times that a client reached a limit.", "limit");
        for (var limit : Limit.values()) {
            limits.put(limit, limitsReached.with(limit.name().toLowerCase(Locale.ROOT)));
        }
        var waits = registry.histograms(
                "actd_scheduler_wait_seconds", "Time that queued tasks have waited.", HistogramBuckets.B1, "class");
        var rejected = registry.counters(
                "actd_requests_rejected_total", "Calls rejected by overload, a rate limit or a quota.", "class");
        for (var priority : Priority.values()) {
            queueTimes.put(priority, waits.with(label(priority)));
            rejections.put(priority, rejected.with(label(priority)));
        }
    }

    @Override
    public Rpc rpc(MethodDescriptor method) {
        return new MethodMeter(method.getService().getFullName(), method.getName(), grpcType(method));
    }

    private static String grpcType(MethodDescriptor method) {
        if (method.isClientStreaming()) return method.isServerStreaming() ? "bidi_stream" : "client_stream";
        return method.isServerStreaming() ? "server_stream" : "unary";
    }

    @Override
    public void recordClientRequest(boolean stream, @Nullable String clientApiVersion) {
        var version = clientApiVersion == null ? "unknown" : clientApiVersion;
        clientRequests.with(stream ? "stream" : "unary", version).inc();
    }

    @Override
    public void recordRange(boolean success, long nanos) {
        (success ? successfulRanges : ranges.with("false")).observe(nanosToSeconds(nanos));
    }

    @Override
    public void recordHash(boolean upToRevision, long nanos) {
        (upToRevision ? hashesUpToRevision : hashes).observe(nanosToSeconds(nanos));
    }

    @Override
    public void timeDefragmentation(Runnable defragmentation) {
        member.timeDefragmentation(defragmentation);
    }

    @Override
    public void recordHealthCheck(boolean healthy) {
        (healthy ? healthSuccess : healthFailures).inc();
    }

    @Override
    public void recordProbe(String type, String name, boolean success) {
        check.with(type, name).set(success ? 1 : 0);
        checks.with(type, name, success ? "success" : "error").inc();
    }

    @Override
    public void recordLimitExceeded(Limit limit) {
        Objects.requireNonNull(limits.get(limit)).inc();
    }

    @Override
    public void recordQueued(Priority priority, long nanos) {
        Objects.requireNonNull(queueTimes.get(priority)).observe(nanosToSeconds(nanos));
    }

    @Override
    public void recordFailedProposal() {
        member.count(MemberCounter.PROPOSALS_FAILED, 1);
    }

    @Override
    public void recordRejection(Priority priority) {
        Objects.requireNonNull(rejections.get(priority)).inc();
    }

    static String label(Priority priority) {
        return priority.name().toLowerCase(Locale.ROOT);
    }

    @Override
    public byte[] exposition(Format format, Viewer viewer) {
        return registry.scrape(format, viewer);
    }

    /** The series of one method, resolved once. */
    private final class MethodMeter implements Rpc {
        /** The method's name in log lines; empty for streams, which are never logged as slow. */
        private final String unaryName;

        private final CounterDataPoint startedCount;
        private final List<CounterDataPoint> byCode = new ArrayList<>();
        private final CounterDataPoint received;
        private final CounterDataPoint sent;
        private final @Nullable DistributionDataPoint times;
        private final @Nullable DistributionDataPoint successTimes;
        private final @Nullable DistributionDataPoint failureTimes;

        MethodMeter(String service, String method, String type) {
            String[] labels = {type, service, method};
            var request = REQUESTS.get(method);
            this.unaryName = type.equals("unary") ? "/" + service + "/" + method : "";
            this.startedCount = started.with(labels);
            for (var code : GrpcStatus.NAMES) byCode.add(handled.with(type, service, method, code));
            this.received = messagesReceived.with(labels);
            this.sent = messagesSent.with(labels);
            this.times = handlingTimes == null ? null : handlingTimes.with(labels);
            this.successTimes = request == null ? null : requests.with(request, "true");
            this.failureTimes = request == null ? null : requests.with(request, "false");
        }

        @Override
        public long recordStarted() {
            startedCount.inc();
            return times == null && unaryName.isEmpty() ? 0 : System.nanoTime();
        }

        @Override
        public void recordHandled(int code, long startNanos) {
            byCode.get(code).inc();
            if (startNanos == 0) return;
            long nanos = System.nanoTime() - startNanos;
            if (times != null) times.observe(nanosToSeconds(nanos));
            var requestTimes = code == 0 ? successTimes : failureTimes;
            if (requestTimes != null) requestTimes.observe(nanosToSeconds(nanos));
            if (!unaryName.isEmpty() && nanos > slowUnary.toNanos() && slowCallWarnings.tryAcquire()) {
                logSlow(code, nanos);
            }
        }

        @Override
        public @Nullable Trace trace(@Nullable String parent) {
            return tracing == null ? null : tracing.begin(unaryName.substring(1), parent);
        }

        /** Logs a slow call, without its request (spec OP-91). */
        private void logSlow(int code, long nanos) {
            log.atWarn()
                    .addKeyValue("time spent", Duration.ofNanos(nanos))
                    .addKeyValue("response type", unaryName)
                    .addKeyValue("code", GrpcStatus.NAMES.get(code))
                    .log("request stats");
        }

        @Override
        public void recordReceived(int bytes) {
            received.inc();
            bytesReceived.inc(bytes);
        }

        @Override
        public void recordSent(int bytes) {
            sent.inc();
            bytesSent.inc(bytes);
        }
    }
}

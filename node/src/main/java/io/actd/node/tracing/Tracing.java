package io.actd.node.tracing;

import io.actd.extensions.api.Flags;
import io.actd.requests.RequestMetrics.Trace;
import io.opentelemetry.api.common.Attributes;
import io.opentelemetry.api.trace.SpanKind;
import io.opentelemetry.api.trace.Tracer;
import io.opentelemetry.api.trace.propagation.W3CTraceContextPropagator;
import io.opentelemetry.context.Context;
import io.opentelemetry.context.propagation.TextMapGetter;
import io.opentelemetry.exporter.otlp.trace.OtlpGrpcSpanExporter;
import io.opentelemetry.sdk.resources.Resource;
import io.opentelemetry.sdk.trace.SdkTracerProvider;
import io.opentelemetry.sdk.trace.export.BatchSpanProcessor;
import io.opentelemetry.sdk.trace.samplers.Sampler;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.NavigableMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Traces calls and exports their spans to a collector, through a bounded queue and a dedicated thread. If the collector
 * is slow or down, spans are dropped and no call waits. Thread-safe.
 */
public final class Tracing implements AutoCloseable {
    private static final String PARENT = "traceparent";
    private static final Duration EXPORT_INTERVAL = Duration.ofSeconds(1);
    private static final long SHUTDOWN_TIMEOUT_MILLIS = 500;
    private static final double MILLION = 1e6;
    private static final int MAX_TIMESTAMPS = 4096;

    private static final TextMapGetter<String> HEADER = (parent, key) -> key.equals(PARENT) ? parent : null;

    private final SdkTracerProvider provider;
    final Tracer tracer;
    // When each stage has reached the latest log indexes, in nanoseconds.
    private final NavigableMap<Long, Long> persisted = new ConcurrentSkipListMap<>();
    private final NavigableMap<Long, Long> committed = new ConcurrentSkipListMap<>();
    /** The traced calls whose commands are in flight, by request ID. */
    final Map<Long, CallTrace> inFlight = new ConcurrentHashMap<>();

    /** Starts the exporter. The collector need not be reachable. */
    public Tracing(Flags flags) {
        var resource = Attributes.builder().put("service.name", flags.text("distributed-tracing-service-name"));
        flags.optional("distributed-tracing-instance-id").ifPresent(id -> resource.put("service.instance.id", id));
        double ratio = flags.number("distributed-tracing-sampling-rate") / MILLION;
        var exporter = OtlpGrpcSpanExporter.builder()
                .setEndpoint("http://" + flags.text("distributed-tracing-address"))
                .build();
        this.provider = SdkTracerProvider.builder()
                .setResource(Resource.getDefault().merge(Resource.create(resource.build())))
                .setSampler(Sampler.parentBased(Sampler.traceIdRatioBased(ratio)))
                .addSpanProcessor(BatchSpanProcessor.builder(exporter)
                        .setScheduleDelay(EXPORT_INTERVAL)
                        .build())
                .build();
        this.tracer = provider.get("io.actd");
    }

    /**
     * Starts the span of a unary call. Returns null if the call is not sampled.
     *
     * @param method e.g. {@code etcdserverpb.KV/Put}
     * @param parent the client's {@code traceparent} header
     */
    public @Nullable Trace begin(String method, @Nullable String parent) {
        var context = parent == null
                ? Context.root()
                : W3CTraceContextPropagator.getInstance().extract(Context.root(), parent, HEADER);
        var start = Instant.now();
        var span = tracer.spanBuilder(method)
                .setSpanKind(SpanKind.SERVER)
                .setParent(context)
                .setStartTimestamp(start)
                .startSpan();
        return span.isRecording() ? new CallTrace(this, span, start) : null;
    }

    /** Records the time at which the local log became durable up to this index. */
    public void persisted(long index) {
        record(persisted, index);
    }

    /** Records the time at which this member learned that the log is committed up to this index. */
    public void committed(long index) {
        record(committed, index);
    }

    /** Tells the trace of a request, if it has one, when its entry was persisted, committed and applied. */
    public void applied(long requestId, long index) {
        var call = inFlight.isEmpty() ? null : inFlight.remove(requestId);
        if (call == null) return;
        long now = System.nanoTime();
        long committedAt = timeOf(committed, index, now);
        // The call does not wait for the local WAL once the other members have committed its entry.
        call.applied(Math.min(timeOf(persisted, index, now), committedAt), committedAt, now);
    }

    private static void record(NavigableMap<Long, Long> times, long index) {
        times.tailMap(index, false).clear(); // if the log was truncated
        times.putIfAbsent(index, System.nanoTime());
        if (times.size() > MAX_TIMESTAMPS) times.pollFirstEntry();
    }

    private static long timeOf(NavigableMap<Long, Long> times, long index, long otherwise) {
        var reached = times.ceilingEntry(index);
        return reached == null ? otherwise : reached.getValue();
    }

    /** Flushes the remaining spans, waiting at most 500 ms for the collector. */
    @Override
    public void close() {
        provider.shutdown().join(SHUTDOWN_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
    }
}

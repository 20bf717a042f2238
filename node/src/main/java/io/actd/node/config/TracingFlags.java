package io.actd.node.config;

import io.actd.node.flag.FlagValues;
import java.util.Optional;

/**
 * Where spans are exported, and how many calls are sampled.
 *
 * @param address {@code host:port} of an OpenTelemetry collector (OTLP over gRPC)
 * @param instanceId empty for none
 * @param samplesPerMillion the sampling rate for calls that carry no trace context
 */
public record TracingFlags(String address, String serviceName, String instanceId, long samplesPerMillion) {
    /** Returns empty if tracing is disabled. */
    static Optional<TracingFlags> of(FlagValues settings) {
        if (!settings.bool("enable-distributed-tracing")) return Optional.empty();
        return Optional.of(new TracingFlags(
                settings.text("distributed-tracing-address"),
                settings.text("distributed-tracing-service-name"),
                settings.text("distributed-tracing-instance-id"),
                settings.number("distributed-tracing-sampling-rate")));
    }
}

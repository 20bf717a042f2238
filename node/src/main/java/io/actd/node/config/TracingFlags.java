package io.actd.node.config;

import io.actd.node.flag.FlagValues;
import java.util.Optional;

/**
 * Where spans are sent, and how many calls are traced.
 *
 * @param address {@code host:port} of an OpenTelemetry collector that speaks OTLP over gRPC
 * @param instanceId empty: none
 * @param perMillion calls that are traced although their client does not ask for it
 */
public record TracingFlags(String address, String serviceName, String instanceId, long perMillion) {
    /** Empty if nothing is to be traced. */
    static Optional<TracingFlags> of(FlagValues settings) {
        if (!settings.bool("enable-distributed-tracing")) return Optional.empty();
        return Optional.of(new TracingFlags(
                settings.text("distributed-tracing-address"),
                settings.text("distributed-tracing-service-name"),
                settings.text("distributed-tracing-instance-id"),
                settings.number("distributed-tracing-sampling-rate")));
    }
}

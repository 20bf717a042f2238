package io.actd.node.metrics;

import io.actd.grpc.metrics.MetricRegistry;

/** A group of metrics. The registry is set before the fields of a subclass, so each field registers its own metric. */
abstract class Meters {
    final MetricRegistry registry;

    Meters(MetricRegistry registry) {
        this.registry = registry;
    }
}

package io.actd.grpc;

/** The kinds of traffic that a client port serves (spec operations.md §7.1). */
public enum TrafficType {
    ALL,
    GRPC,
    /** The JSON gateway, health and metrics. */
    HTTP
}

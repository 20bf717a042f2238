package io.actd.simulation.cluster;

/**
 * The faults of the links between members.
 *
 * @param maxDelayNanos the maximum additional latency of a message
 * @param dropPerMille how many of a thousand messages are dropped
 * @param duplicatePerMille how many of a thousand messages are delivered twice
 * @param reorderPerMille how many of a thousand messages may overtake earlier ones
 */
public record NetworkFaults(long maxDelayNanos, int dropPerMille, int duplicatePerMille, int reorderPerMille) {}

package io.actd.simulation.cluster;

/**
 * The faults of a network between members.
 *
 * @param maxDelayNanos longest additional time of a message
 * @param dropPerMille how many of a thousand messages are lost
 * @param duplicatePerMille how many of a thousand messages come twice
 * @param reorderPerMille how many of a thousand messages may overtake earlier ones
 */
public record NetworkFaults(long maxDelayNanos, int dropPerMille, int duplicatePerMille, int reorderPerMille) {}

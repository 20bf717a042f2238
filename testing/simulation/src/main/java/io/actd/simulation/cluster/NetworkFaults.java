package io.actd.simulation.cluster;

/**
 * The faults of a network between members.
 *
 * @param slowNanos longest additional time of a message
 * @param lostOf1000 how many of a thousand messages are lost
 * @param twiceOf1000 how many of a thousand messages come twice
 * @param overtakingOf1000 how many of a thousand messages may overtake earlier ones
 */
public record NetworkFaults(long slowNanos, int lostOf1000, int twiceOf1000, int overtakingOf1000) {}

package io.actd.simulation.cluster;

/**
 * The faults of the links between members.
 *
 * @param maxDelayNanos the maximum additional latency of a message
 * @param dropPerMille how many of a thousand messages are dropped
 * @param duplicatePerMille how many of a thousand messages are delivered twice
 * @param reorderPerMille how many of a thousand messages may overtake earlier ones
 * @param bytesPerSecond the bandwidth of each direction; 0 for no limit
 * @param ackDelayNanos the additional latency of the responses to appends, which all other messages overtake
 */
public record NetworkFaults(
        long maxDelayNanos,
        int dropPerMille,
        int duplicatePerMille,
        int reorderPerMille,
        long bytesPerSecond,
        long ackDelayNanos) {
    /** Creates the faults of links with unlimited bandwidth. */
    public NetworkFaults(long maxDelayNanos, int dropPerMille, int duplicatePerMille, int reorderPerMille) {
        this(maxDelayNanos, dropPerMille, duplicatePerMille, reorderPerMille, 0, 0);
    }

    /** Returns the faults of links that only have a low bandwidth. */
    public static NetworkFaults bandwidth(long bytesPerSecond) {
        return new NetworkFaults(0, 0, 0, 0, bytesPerSecond, 0);
    }

    /** Returns the faults of links that delay only the responses to appends. */
    public static NetworkFaults slowAcks(long delayNanos) {
        return new NetworkFaults(0, 0, 0, 0, 0, delayNanos);
    }
}

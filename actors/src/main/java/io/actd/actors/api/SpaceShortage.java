package io.actd.actors.api;

/**
 * Why a replica is out of service. A voter raises NOSPACE instead.
 *
 * @param reason for operators, such as {@code its disk is nearly full}
 * @param stopsReplication whether further entries could crash the process, so that it ignores the leader
 */
public record SpaceShortage(String reason, boolean stopsReplication) {}

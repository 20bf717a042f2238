package io.actd.actors.peer;

/**
 * The ids that a message to this member must carry.
 *
 * @param clusterId messages with another id are refused. It is the id of the history, so that other histories of this
 *     cluster are refused too. In clusters founded before histories had ids it is the id of the cluster (ADR 8)
 * @param memberId messages to another member are refused
 */
public record PeerIdentity(long clusterId, long memberId) {}

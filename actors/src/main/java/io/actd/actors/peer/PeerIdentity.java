package io.actd.actors.peer;

/**
 * The IDs that a peer's handshake with this member must carry.
 *
 * @param clusterId the incarnation ID, so that other incarnations of this cluster are rejected too; in a cluster that
 *     was bootstrapped without an incarnation ID, the cluster ID (ADR 8)
 * @param memberId connections meant for another member are rejected
 */
public record PeerIdentity(long clusterId, long memberId) {}

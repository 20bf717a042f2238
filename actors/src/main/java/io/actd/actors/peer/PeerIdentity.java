package io.actd.actors.peer;

/**
 * The IDs that a peer's handshake with this member must carry.
 *
 * @param incarnationId identifies the incarnation of the cluster (ADR 8). It equals the cluster ID if the cluster was
 *     bootstrapped without one
 * @param memberId connections meant for another member are rejected
 */
public record PeerIdentity(long incarnationId, long memberId) {}

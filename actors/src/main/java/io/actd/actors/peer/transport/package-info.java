/**
 * The TCP connections between members (ADR 15). The process creates a {@link TcpNetwork} for each start of a member.
 *
 * <pre>
 *   TcpTransport                                                    PeerListener
 *        │ PeerMessage                                                   ▲ PeerMessage
 *   Peer (an actor) ─┬─ PeerChannel ───── PeerConnection ══ Netty ══ PeerConnection
 *                    └─ PeerChannel ───── PeerConnection ══ Netty ══ PeerConnection
 * </pre>
 *
 * <p>Messages arrive at most once, and in order per connection. A peer is identified by its member ID. Its URLs come
 * from the applied membership, from the peer itself or from the start protocol, never from Pekko Cluster.
 */
@NullMarked
package io.actd.actors.peer.transport;

import org.jspecify.annotations.NullMarked;

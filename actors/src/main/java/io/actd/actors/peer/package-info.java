/**
 * The network between members. {@link io.actd.actors.peer.PeerTransport} sends a {@link io.actd.actors.peer.PeerMessage}, and
 * {@link io.actd.actors.peer.PeerListener} receives it. {@link io.actd.actors.peer.PeerNetwork} connects the two; real processes use
 * {@link io.actd.actors.peer.TcpNetwork}.
 *
 * <pre>
 *   RaftNode, SnapshotSender, …                               mailboxes of RaftNode, SnapshotReceiver, …
 *        │ PeerMessage                                                   ▲ PeerMessage
 *   TcpTransport                                                    PeerListener
 *        │                                                               │
 *   Peer (an actor) ─┬─ PeerChannel ───── PeerConnection ══ Netty ══ PeerConnection
 *                    └─ PeerChannel ───── PeerConnection ══ Netty ══ PeerConnection
 *
 *   ReachabilityMonitor ◀── Pekko Cluster ◀── Artery ◀── ArteryRelay ◀── PeerPort
 * </pre>
 *
 * <p>Messages arrive at most once, and in order per connection. A peer is identified by its member ID. Its URLs come from the applied
 * membership, from the peer itself or from the start protocol, never from Pekko Cluster.
 */
@NullMarked
package io.actd.actors.peer;

import org.jspecify.annotations.NullMarked;

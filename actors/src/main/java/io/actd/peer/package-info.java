/**
 * The network between members. {@link io.actd.peer.PeerTransport} sends a {@link io.actd.peer.PeerMessage}, and
 * {@link io.actd.peer.PeerListener} receives it. {@link io.actd.peer.PeerNetwork} connects the two; real processes use
 * TCP.
 *
 * <pre>
 *   RaftNode, SnapshotSender, …                                        RaftNode, SnapshotReceiver, …
 *        │ PeerMessage                                                        ▲ PeerMessage
 *   TcpTransport ── Envelopes: cut long messages                         PeerListener
 *        │ Packet                                                             │
 *        │                          plain connection                          │
 *        ├── Link ── Layout ────────────────── PeerPort ─── Reading ──▶ /user/peers      PeerInbox
 *        └── Layout ────────────────────────── PeerPort ─── Reading ──▶ /user/snapshots  PeerInbox
 *                        Artery's large-message connection                    refuses foreign and damaged packets,
 *                                                                             joins pieces
 *   LossWatch ◀── dead letters: counted, and reported as lost
 *   ClusterView ◀── Pekko Cluster: which members are reachable, a hint
 *   QuarantineWatch ◀── another actor system refuses this one until this process restarts
 * </pre>
 *
 * <p>Messages arrive at most once, and in order per peer and connection. Nothing here decides about quorums. Addresses of
 * peers come from the applied membership or from the peers themselves, never from Pekko Cluster.
 */
@NullMarked
package io.actd.peer;

import org.jspecify.annotations.NullMarked;

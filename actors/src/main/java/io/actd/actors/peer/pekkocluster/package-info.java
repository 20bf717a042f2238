/**
 * Runs Pekko Cluster, which advises the leader about the reachability of its peers (ADR 4). The transport starts the
 * {@link ReachabilityMonitor}, and relays Artery's connections from the peer port. Raft does not use this package.
 *
 * <pre>
 *   PeerListener ◀── ReachabilityMonitor ◀── Pekko Cluster ◀── Artery ◀── ArteryRelay ◀── PeerPort
 * </pre>
 */
@NullMarked
package io.actd.actors.peer.pekkocluster;

import org.jspecify.annotations.NullMarked;

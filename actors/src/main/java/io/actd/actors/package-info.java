/**
 * The actors of a member. {@link io.actd.actors.Member} is their guardian: it opens the files, starts the other actors
 * and stops them again. A write passes through these packages:
 *
 * <pre>
 *   raft.RaftNode ──► wal.WalWriter
 *        │      └───► peer.PeerTransport ──► the other members
 *        ▼
 *   applier.Applier ──► watch.WatchHub ──► watch.WatchStream
 *               └─────► lease.Lessor
 * </pre>
 *
 * <p>The other packages support them:
 *
 * <ul>
 *   <li>{@code member} has the configuration of a member, and {@code MemberApi}, through which the requests reach it.
 *   <li>{@code api} has the narrower interfaces and the types that the actors share.
 *   <li>{@code bootstrap} decides which cluster a starting process belongs to.
 *   <li>{@code cluster} publishes the member's attributes, and checks changes of the membership.
 *   <li>{@code snapshot}, {@code forwarding}, {@code corruption} and {@code maintenance} each have the actors for one
 *       task.
 * </ul>
 */
@NullMarked
package io.actd.actors;

import org.jspecify.annotations.NullMarked;

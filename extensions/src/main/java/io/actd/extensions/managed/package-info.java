/**
 * Managed membership: with {@code --voters}, processes join by themselves, and the leader decides which of them vote.
 * The others are replicas (ADR 20). The package has three parts, each behind one interface of the core:
 *
 * <ul>
 *   <li>{@code ManagedMode} gives the start protocol its rules for bootstrapping, joining and recording peer URLs.
 *   <li>{@code ManagedTable} is the replicated state, and accepts or rejects each conf change of this package.
 *   <li>{@code ManagedController} starts the actors. On the leader, they decide the next change like this:
 * </ul>
 *
 * <pre>
 *   Raft responses ─┐
 *   member statuses ├─▶ MemberTracker ─▶ ClusterView ─▶ MembershipPolicy ─▶ MembershipManager ─▶ log
 *   Pekko Cluster ──┘
 * </pre>
 */
@NullMarked
package io.actd.extensions.managed;

import org.jspecify.annotations.NullMarked;

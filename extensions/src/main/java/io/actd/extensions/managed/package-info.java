/**
 * Managed membership: the leader decides which members vote, and the others are replicas (ADR 20).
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

/**
 * Bootstraps a cluster, and lets a process learn about a cluster that it has not joined yet or was removed from. The
 * process queries a member by peer URL, on a new connection for each request, and the member responds from applied
 * state.
 *
 * <pre>
 *   ClusterInfoClient ── DescribeRequest ──▶ ClusterInfoService (one on each member)
 *                          ◀── DescribeResponse ─
 * </pre>
 *
 * <p>Called by {@code node} when a process starts.
 */
@NullMarked
package io.actd.actors.bootstrap;

import org.jspecify.annotations.NullMarked;

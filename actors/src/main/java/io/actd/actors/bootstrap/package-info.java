/**
 * Lets a process learn about a cluster that it is not part of yet, or no longer. It asks a member by address, and the member
 * answers from applied state. Each question has a connection of its own to the peer port.
 *
 * <pre>
 *   ClusterDirectoryClient ── ClusterQuestion ──▶ ClusterDirectory (one on each member)
 *                  ◀── ClusterAnswer ───
 * </pre>
 *
 * Called by {@code node} when a process starts.
 */
@NullMarked
package io.actd.actors.bootstrap;

import org.jspecify.annotations.NullMarked;

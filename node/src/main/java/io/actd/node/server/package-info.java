/**
 * Starts and stops a member: data directory, actor system, bootstrap and listeners (spec OP-30, OP-62). A start passes
 * three classes. {@link io.actd.node.server.Node} is the blocking entry point,
 * {@link io.actd.node.server.NodeSupervisor} decides about restarts, and each {@code NodeInstance} opens the ports and
 * creates the {@code Member} actor.
 */
@NullMarked
package io.actd.node.server;

import org.jspecify.annotations.NullMarked;

/**
 * Starts and stops a member: data directory, actor system, bootstrap and listeners (spec OP-30, OP-62). The entry point
 * is {@link io.actd.node.server.Node}.
 */
@NullMarked
package io.actd.node.server;

import org.jspecify.annotations.NullMarked;

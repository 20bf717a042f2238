/**
 * A blocking gRPC client for the command line tools, for discovery and for the training run. It uses no other part of a
 * member, so a tool that loads it still starts quickly. The entry point is {@link io.actd.node.rpc.RpcClient}.
 */
@NullMarked
package io.actd.node.rpc;

import org.jspecify.annotations.NullMarked;

/**
 * A blocking gRPC client for the command line tools, for discovery, for a standby and for the training run. It uses no
 * other part of a member, so a tool that loads it still starts quickly. The entry point is
 * {@link io.actd.grpc.client.RpcClient}. A caller that must not block takes its connections from
 * {@link io.actd.grpc.client.Channels} or {@link io.actd.grpc.client.Sockets}.
 */
@NullMarked
package io.actd.grpc.client;

import org.jspecify.annotations.NullMarked;

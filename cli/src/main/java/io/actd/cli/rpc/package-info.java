/** Blocking calls for the command line tools, on grpc-java. Commands use {@link io.actd.cli.rpc.RpcClient}. */
@NullMarked
package io.actd.cli.rpc;

import org.jspecify.annotations.NullMarked;

/** Blocking calls for the command line tools, on grpc-java. Commands use {@link io.actd.ctl.rpc.Remote}. */
@NullMarked
package io.actd.ctl.rpc;

import org.jspecify.annotations.NullMarked;

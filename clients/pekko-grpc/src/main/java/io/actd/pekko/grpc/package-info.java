/**
 * Configures the generated clients of Pekko gRPC, such as {@code io.actd.protocol.api.KVClient}, for a cluster of actd
 * or etcd. Start at {@link io.actd.pekko.grpc.ActdGrpcSettings}.
 */
@NullMarked
package io.actd.pekko.grpc;

import org.jspecify.annotations.NullMarked;

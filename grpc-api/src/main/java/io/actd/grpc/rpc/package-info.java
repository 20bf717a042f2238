/** gRPC on pekko-grpc: finds the method of a request, enforces the limits on its messages, and marshals (ADR 11). */
@NullMarked
package io.actd.grpc.rpc;

import org.jspecify.annotations.NullMarked;

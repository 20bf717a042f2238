/**
 * Calls as service methods see them, independent of the wire format. {@link io.actd.grpc.call.MethodTable} registers
 * the methods, and every call passes through {@link io.actd.grpc.call.CallPipeline}. The gRPC handler and the JSON
 * gateway decode requests and encode responses.
 */
@NullMarked
package io.actd.grpc.call;

import org.jspecify.annotations.NullMarked;

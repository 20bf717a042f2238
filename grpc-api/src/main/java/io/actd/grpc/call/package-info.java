/**
 * A call as methods see it, whatever wire it came over: {@link io.actd.grpc.call.MethodTable} knows the methods, {@link
 * io.actd.grpc.call.CallPipeline} is what every call passes. gRPC and plain HTTP read requests and write answers.
 */
@NullMarked
package io.actd.grpc.call;

import org.jspecify.annotations.NullMarked;

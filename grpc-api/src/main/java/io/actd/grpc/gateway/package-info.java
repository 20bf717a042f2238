/**
 * The API as JSON over HTTP, as grpc-gateway gives it (spec wire.md §8). A request is read into the same messages and
 * passes the same {@link io.actd.grpc.call.CallPipeline} as over gRPC; nothing is sent to the member's own port.
 */
@NullMarked
package io.actd.grpc.gateway;

import org.jspecify.annotations.NullMarked;

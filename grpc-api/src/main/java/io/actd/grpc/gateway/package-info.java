/**
 * The API as JSON over HTTP, compatible with grpc-gateway (spec wire.md §8). A request is parsed into the same messages
 * and passes the same {@link io.actd.requests.RequestProcessor} as over gRPC; there is no loopback connection to the
 * member's own port.
 */
@NullMarked
package io.actd.grpc.gateway;

import org.jspecify.annotations.NullMarked;

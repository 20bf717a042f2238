/**
 * The plain HTTP API under {@code /v1/kv/}, for curl and shell scripts. It translates requests into calls of the KV, Watch and Auth
 * services, which pass the same {@link io.actd.requests.RequestProcessor} as over gRPC. {@link io.actd.grpc.plain.PlainApi} is the entry
 * point.
 */
@NullMarked
package io.actd.grpc.plain;

import org.jspecify.annotations.NullMarked;

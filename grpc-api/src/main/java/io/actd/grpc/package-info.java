/**
 * The etcd API on the wire. One port speaks gRPC and plain HTTP (spec wire.md §9):
 *
 * <pre>
 *   Netty ─┬─ gRPC → rpc.GrpcHandler ─────────────────────────────────────────────────┬─→ RequestProcessor
 *          └─ HTTP → RequestRouter → http.HttpEndpoints ─┬─ /v3/ → gateway.Gateway ───┤
 *                                                        └─ handlers of extensions ───┘
 * </pre>
 *
 * {@link io.actd.grpc.ApiServer} is the entry point.
 */
@NullMarked
package io.actd.grpc;

import org.jspecify.annotations.NullMarked;

/**
 * The etcd API on the wire. One port speaks gRPC and plain HTTP (spec wire.md §9):
 *
 * <pre>
 *   Netty  → FrontDoor ─┬─ gRPC → rpc.GrpcCalls ──────────────────┬─→ call.CallChain ─→ services → MemberApi
 *                       │                                         │
 *                       └─ HTTP → http.HttpPages ─ /v3/ → gateway.Gateway
 * </pre>
 *
 * {@link io.actd.grpc.ApiServer} is the entry point.
 */
@NullMarked
package io.actd.grpc;

import org.jspecify.annotations.NullMarked;

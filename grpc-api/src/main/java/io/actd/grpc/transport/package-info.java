/**
 * Serves gRPC calls, and a handler of pekko-http's model, on Netty (ADR 11). Netty implements HTTP/2, HTTP/1, WebSocket
 * and TLS. This package converts requests and responses, propagates backpressure and cancellation, and enforces the
 * limits of a connection.
 *
 * <pre>
 *   ClientPort → ClientConnection → [SslHandler]
 *     → ProtocolDetector ─┬─ Http2Handler ─────────────────────┬─ Exchange → handler
 *                         └─ Http1Handler [→ WebSocketHandler] ┘
 * </pre>
 *
 * <p>An {@code Exchange} is one request with its response. Its {@code Admission} finds memory for the request, and its
 * {@code ResponseSender} writes the response. The state of a connection is confined to its event loop.
 */
@NullMarked
package io.actd.grpc.transport;

import org.jspecify.annotations.NullMarked;

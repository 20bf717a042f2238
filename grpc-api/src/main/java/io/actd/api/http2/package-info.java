/**
 * HTTP/2 (RFC 9113) for the client port (ADR 11). Requests, responses and header compression are
 * pekko-http's. A call that can not be served is refused alone, and the other calls of its connection go on.
 *
 * <p>A {@code Transport} carries the bytes: {@code SocketTransport} without TLS, {@code TlsTransport} with it.
 *
 * <pre>
 *   bytes → FrameReader → Http2Connection → HeaderReader, RequestHead → Exchanges → RequestBody → handler
 *   bytes ← FrameWriter ←─────────────────────────────────────────────── Exchanges ← ResponseBody ←──┘
 * </pre>
 */
@NullMarked
package io.actd.api.http2;

import org.jspecify.annotations.NullMarked;

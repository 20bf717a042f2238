/**
 * The TCP sockets of the client ports, as stages of Pekko streams (ADR 12). A request and its answer need one read and one write.
 *
 * <pre>
 *   Poller: waits for all sockets ─┬─▶ Acceptor: a new connection
 *                                  └─▶ Connection ─▶ SocketStage: bytes for the stream, or room for more of its bytes
 * </pre>
 */
@NullMarked
package io.actd.api.socket;

import org.jspecify.annotations.NullMarked;

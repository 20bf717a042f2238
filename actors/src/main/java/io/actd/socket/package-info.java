/**
 * The TCP sockets of the peer ports (ADR 15). A message and its answer need one read and one write.
 *
 * <pre>
 *   Poller: waits for all sockets ─┬─▶ Acceptor: a new connection
 *                                  └─▶ Connection ─┬─▶ SocketStage: bytes in a Pekko stream
 *                                                  └─▶ Wire: bytes without a stream, with TLS or without
 * </pre>
 */
@NullMarked
package io.actd.socket;

import org.jspecify.annotations.NullMarked;

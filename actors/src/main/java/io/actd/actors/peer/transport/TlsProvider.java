package io.actd.actors.peer.transport;

import java.net.SocketAddress;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSession;

/** TLS for the peer URLs that ask for it, and the peer secret. Thread-safe. Methods may block unless they say otherwise. */
public interface TlsProvider {
    /** The server name (SNI) that marks a connection of Artery whose TLS handshake proves the secret. */
    String ARTERY_SERVER_NAME = "artery.actd.invalid";

    /** Does not block. */
    PeerSecret secret();

    /** The engine for an accepted connection of Artery. If the secret is required, its handshake fails unless the client knows it. */
    SSLEngine arteryServer() throws SSLException;

    /** The engine for an accepted connection. */
    SSLEngine server() throws SSLException;

    /** The engine for a connection to that host. */
    SSLEngine client(String host, int port) throws SSLException;

    /** The engine for a connection to this member's own Artery port; it does not compare host names. */
    SSLEngine loopbackClient() throws SSLException;

    /** Called after the handshake of an accepted connection; throws to reject it. */
    void verifyClient(SSLSession session, SocketAddress remote) throws SSLException;

    /** Called after the handshake with that host; throws to reject it. */
    void verifyServer(SSLSession session, String host) throws SSLException;
}

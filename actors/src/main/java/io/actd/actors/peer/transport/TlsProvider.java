package io.actd.actors.peer.transport;

import io.netty.handler.ssl.SslHandler;
import java.net.SocketAddress;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSession;

/**
 * TLS for the peer URLs that ask for it, and the peer secret. Thread-safe. Methods may block unless they say otherwise.
 */
public interface TlsProvider {
    /** The server name (SNI) that marks a connection of Artery whose TLS handshake proves the secret. */
    String ARTERY_SERVER_NAME = "artery.actd.invalid";

    /** Returns the current peer secret. It does not block. */
    PeerSecret secret();

    /**
     * Creates the engine for an accepted connection of Artery. If the secret is required, its handshake fails unless
     * the client knows it.
     *
     * @throws SSLException if the certificates or keys are missing or unusable
     */
    SSLEngine arteryServer() throws SSLException;

    /**
     * Creates the engine for an accepted connection.
     *
     * @throws SSLException if the certificates or keys are missing or unusable
     */
    SSLEngine server() throws SSLException;

    /**
     * Creates the engine for a connection to that host, whose certificate must be valid for it.
     *
     * @throws SSLException if the certificates or keys are missing or unusable
     */
    SSLEngine client(String host, int port) throws SSLException;

    /**
     * Creates the engine for a connection to this member's own Artery port. It does not compare host names.
     *
     * @throws SSLException if the certificates or keys are missing or unusable
     */
    SSLEngine loopbackClient() throws SSLException;

    /**
     * Verifies the client after the handshake of an accepted connection.
     *
     * @throws SSLException if the connection must be rejected
     */
    void verifyClient(SSLSession session, SocketAddress remote) throws SSLException;

    /**
     * Has an established connection closed once the certificate of the other side is revoked, or its CA is removed.
     *
     * @throws SSLException if the certificates or keys are missing or unusable
     */
    default void closeWhenRevoked(SslHandler handler) throws SSLException {}
}

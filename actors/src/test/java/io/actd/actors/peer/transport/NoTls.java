package io.actd.actors.peer.transport;

import java.net.SocketAddress;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSession;

/** For members whose peer URLs are all {@code http}. The tests of peer TLS are in {@code node}. */
public final class NoTls implements TlsProvider {
    @Override
    public PeerSecret secret() {
        return PeerSecret.NONE;
    }

    @Override
    public SSLEngine arteryServer() throws SSLException {
        return server();
    }

    @Override
    public SSLEngine server() throws SSLException {
        throw new SSLException("no TLS");
    }

    @Override
    public SSLEngine client(String host, int port) throws SSLException {
        return server();
    }

    @Override
    public SSLEngine loopbackClient() throws SSLException {
        return server();
    }

    @Override
    public void verifyClient(SSLSession session, SocketAddress remote) {}
}

package io.actd.testkit;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;

/** A TCP proxy on loopback. A test can pause its traffic and close its connections. */
public final class TcpProxy implements AutoCloseable {
    private volatile URI target;
    private final ServerSocket serverSocket;
    private final Set<Socket> sockets = ConcurrentHashMap.newKeySet();
    private volatile CountDownLatch resumed = new CountDownLatch(0);
    private volatile boolean rejecting;

    /**
     * Starts listening on a free port.
     *
     * @param target the URL of the server
     */
    public TcpProxy(String target) throws IOException {
        this.target = URI.create(target);
        this.serverSocket = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
        Thread.ofVirtual().start(this::accept);
    }

    /** Forwards new connections to the server at that URL. */
    public void redirectTo(String url) {
        target = URI.create(url);
    }

    /** Returns the URL at which clients reach the server through this proxy. */
    public String url() {
        return "http://127.0.0.1:" + serverSocket.getLocalPort();
    }

    private void accept() {
        while (true) {
            try {
                var client = serverSocket.accept();
                sockets.add(client); // before the check, so that a concurrent rejectConnections cannot miss it
                if (rejecting) {
                    sockets.remove(client);
                    client.close();
                    continue;
                }
                connect(client);
            } catch (IOException e) {
                if (serverSocket.isClosed()) return;
            }
        }
    }

    private void connect(Socket client) throws IOException {
        try {
            var server = new Socket(target.getHost(), target.getPort());
            sockets.add(server);
            client.setTcpNoDelay(true);
            server.setTcpNoDelay(true);
            Thread.ofVirtual().start(() -> copy(client, server));
            Thread.ofVirtual().start(() -> copy(server, client));
        } catch (IOException e) {
            client.close();
        }
    }

    private void copy(Socket from, Socket to) {
        var buffer = new byte[1 << 16];
        try (from;
                to) {
            for (int n = from.getInputStream().read(buffer);
                    n >= 0;
                    n = from.getInputStream().read(buffer)) {
                resumed.await();
                to.getOutputStream().write(buffer, 0, n);
            }
        } catch (IOException | InterruptedException e) {
            // the connection was closed
        }
    }

    /** Holds all bytes back, as if the server were frozen, and delivers them later. */
    public void pause() {
        if (resumed.getCount() == 0) resumed = new CountDownLatch(1);
    }

    /** Delivers the bytes that were held back, and everything after them. */
    public void resume() {
        resumed.countDown();
    }

    /** Closes all connections; new ones are still accepted. */
    public void disconnect() throws IOException {
        // A copy, because a client may reconnect meanwhile.
        for (var socket : List.copyOf(sockets)) {
            sockets.remove(socket);
            socket.close();
        }
    }

    /** Closes all connections, and closes new ones as soon as they are accepted. */
    public void rejectConnections() throws IOException {
        rejecting = true;
        disconnect();
    }

    /** Undoes {@link #rejectConnections}. */
    public void acceptConnections() {
        rejecting = false;
    }

    @Override
    public void close() throws IOException {
        serverSocket.close();
        resume();
        disconnect();
    }
}

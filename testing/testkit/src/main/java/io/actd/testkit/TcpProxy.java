package io.actd.testkit;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;

/** A port that forwards to a server. A test can make it fall silent and cut its connections. */
public final class TcpProxy implements AutoCloseable {
    private volatile URI target;
    private final ServerSocket serverSocket;
    private final Set<Socket> sockets = ConcurrentHashMap.newKeySet();
    private volatile CountDownLatch resumed = new CountDownLatch(0);
    private volatile boolean rejecting;

    /** @param target URL of the server */
    public TcpProxy(String target) throws IOException {
        this.target = URI.create(target);
        this.serverSocket = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
        Thread.ofVirtual().start(this::accept);
    }

    /** From now on forwards to the server at that URL. */
    public void redirectTo(String url) {
        target = URI.create(url);
    }

    /** The URL at which clients reach the server through this cable. */
    public String url() {
        return "http://127.0.0.1:" + serverSocket.getLocalPort();
    }

    private void accept() {
        while (true) {
            try {
                var client = serverSocket.accept();
                if (rejecting) {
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
        sockets.add(client);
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
            // cut
        }
    }

    /** Holds all bytes back, as if the server were frozen, and delivers them later. */
    public void pause() {
        resumed = new CountDownLatch(1);
    }

    /** Delivers the bytes that were held back, and everything after them. */
    public void resume() {
        resumed.countDown();
    }

    /** Ends all connections; new ones are possible. */
    public void disconnect() throws IOException {
        for (var socket : sockets) socket.close();
        sockets.clear();
    }

    /** Ends all connections, and those to come. */
    public void rejectConnections() throws IOException {
        rejecting = true;
        disconnect();
    }

    /** New connections are possible again. */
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

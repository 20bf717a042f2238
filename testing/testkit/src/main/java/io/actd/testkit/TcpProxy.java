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
    private final ServerSocket door;
    private final Set<Socket> sockets = ConcurrentHashMap.newKeySet();
    private volatile CountDownLatch silence = new CountDownLatch(0);
    private volatile boolean refusing;

    /** @param target URL of the server */
    public TcpProxy(String target) throws IOException {
        this.target = URI.create(target);
        this.door = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
        Thread.ofVirtual().start(this::accept);
    }

    /** From now on forwards to the server at that URL. */
    public void plugInto(String url) {
        target = URI.create(url);
    }

    /** The URL at which clients reach the server through this cable. */
    public String url() {
        return "http://127.0.0.1:" + door.getLocalPort();
    }

    private void accept() {
        while (true) {
            try {
                var near = door.accept();
                if (refusing) {
                    near.close();
                    continue;
                }
                connect(near);
            } catch (IOException e) {
                if (door.isClosed()) return;
            }
        }
    }

    private void connect(Socket near) throws IOException {
        sockets.add(near);
        try {
            var far = new Socket(target.getHost(), target.getPort());
            sockets.add(far);
            near.setTcpNoDelay(true);
            far.setTcpNoDelay(true);
            Thread.ofVirtual().start(() -> copy(near, far));
            Thread.ofVirtual().start(() -> copy(far, near));
        } catch (IOException e) {
            near.close();
        }
    }

    private void copy(Socket from, Socket to) {
        var buffer = new byte[1 << 16];
        try (from;
                to) {
            for (int n = from.getInputStream().read(buffer);
                    n >= 0;
                    n = from.getInputStream().read(buffer)) {
                silence.await();
                to.getOutputStream().write(buffer, 0, n);
            }
        } catch (IOException | InterruptedException e) {
            // cut
        }
    }

    /** Holds all bytes back, as if the server were frozen, and delivers them later. */
    public void mute() {
        silence = new CountDownLatch(1);
    }

    /** Delivers the bytes that were held back, and everything after them. */
    public void unmute() {
        silence.countDown();
    }

    /** Ends all connections; new ones are possible. */
    public void cut() throws IOException {
        for (var socket : sockets) socket.close();
        sockets.clear();
    }

    /** Ends all connections, and those to come. */
    public void refuse() throws IOException {
        refusing = true;
        cut();
    }

    /** New connections are possible again. */
    public void allow() {
        refusing = false;
    }

    @Override
    public void close() throws IOException {
        door.close();
        unmute();
        cut();
    }
}

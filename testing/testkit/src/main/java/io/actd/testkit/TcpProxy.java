package io.actd.testkit;

import java.io.Closeable;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** A TCP proxy on loopback. A test can hold back or slow down its traffic, and close its connections. */
public final class TcpProxy implements Closeable {
    /**
     * A direction of traffic that a test can block. A blocked link holds data back, as when a network drops every
     * packet and TCP retransmits it. The data arrives when the link is opened again.
     */
    public static final class Link {
        /** A thread that wakes up late may make up for this much time. */
        private static final long BURST_NANOS = 5_000_000;

        private static final int PACKET_BYTES = 1500;

        private final AtomicLong idleAtNanos = new AtomicLong(System.nanoTime());
        private volatile Duration delay = Duration.ZERO;
        private volatile long bitsPerSecond;
        private volatile CountDownLatch opened = new CountDownLatch(0);
        private volatile boolean heldBack;

        /** Holds back all data from now on. */
        public void block() {
            if (isBlocked()) return;
            heldBack = false;
            opened = new CountDownLatch(1);
        }

        /** Delivers the data that was held back, and everything after it. */
        public void open() {
            opened.countDown();
        }

        /** Returns whether the link holds data back. */
        public boolean isBlocked() {
            return opened.getCount() > 0;
        }

        /** Returns whether the link has held back any data since it was blocked. */
        public boolean hasHeldBack() {
            return heldBack;
        }

        /** Delays all data from now on. */
        public void delay(Duration delay) {
            this.delay = delay;
        }

        /** Limits the bandwidth that the link's connections share. A bandwidth of 0 is unlimited. */
        public void throttle(long bitsPerSecond) {
            this.bitsPerSecond = bitsPerSecond;
        }

        /** Sets both the {@link #delay} and the {@linkplain #throttle bandwidth}. */
        public void shape(Duration delay, long bitsPerSecond) {
            delay(delay);
            throttle(bitsPerSecond);
        }

        /** Returns whether the link is blocked, delayed or throttled. */
        public boolean hasFault() {
            return isBlocked() || delay.isPositive() || bitsPerSecond > 0;
        }

        /** Ends all faults. */
        public void heal() {
            shape(Duration.ZERO, 0);
            open();
        }

        /** Waits for as long as these bytes occupy the link, after those of other connections. */
        private void transmit(int length) throws InterruptedException {
            long rate = bitsPerSecond;
            if (rate == 0) return;
            long now = System.nanoTime();
            long nanos = length * 8_000_000_000L / rate;
            long end = idleAtNanos.updateAndGet(idleAt -> Math.max(idleAt, now - BURST_NANOS) + nanos);
            Thread.sleep(Duration.ofNanos(end - now));
        }

        private void awaitOpen() throws InterruptedException {
            var latch = opened;
            if (latch.getCount() > 0) heldBack = true;
            latch.await();
        }
    }

    /** The links that the data of one connection passes. */
    public record Route(Link toServer, Link toClient) {}

    /** Like TCP's window, this limits the delayed data of one direction of a connection. */
    private static final int WINDOW_BYTES = 4 << 20;

    private final ServerSocket serverSocket;
    private final Function<Socket, Optional<Route>> router;
    private final Link ownLink = new Link();
    private final Set<Socket> sockets = ConcurrentHashMap.newKeySet();
    private volatile URI target;
    private volatile boolean rejecting;

    /**
     * Starts listening on a free port.
     *
     * @param target the URL of the server
     */
    public TcpProxy(String target) throws IOException {
        this(target, null);
    }

    /**
     * Starts listening on a free port.
     *
     * @param router chooses the links of each accepted connection; the proxy closes a connection without a route
     */
    public TcpProxy(String target, @Nullable Function<Socket, Optional<Route>> router) throws IOException {
        this(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), target, router);
    }

    /** Like {@link #TcpProxy(String, Function)}, but listens at this address. */
    public TcpProxy(InetSocketAddress address, String target, @Nullable Function<Socket, Optional<Route>> router)
            throws IOException {
        this.target = URI.create(target);
        this.router = router != null ? router : client -> Optional.of(new Route(ownLink, ownLink));
        this.serverSocket = new ServerSocket(address.getPort(), 50, address.getAddress());
        Thread.ofVirtual().start(this::accept);
    }

    /** Forwards new connections to the server at that URL. */
    public void redirectTo(String url) {
        target = URI.create(url);
    }

    /** Returns the URL at which clients reach the server through this proxy. */
    public String url() {
        return "http://" + serverSocket.getInetAddress().getHostAddress() + ":" + serverSocket.getLocalPort();
    }

    /** Returns the port of {@link #url}. */
    public int port() {
        return serverSocket.getLocalPort();
    }

    private void accept() {
        while (!serverSocket.isClosed()) {
            try {
                var client = serverSocket.accept();
                sockets.add(client); // before serve() checks the flag, so that rejectConnections cannot miss it
                Thread.ofVirtual().start(() -> serve(client));
            } catch (IOException e) {
                // the proxy was closed, or the client has given up
            }
        }
    }

    private void serve(Socket client) {
        try (client) {
            if (rejecting) return;
            // Clients try many times a second while a server is down, and finding a route can be expensive.
            var server = new Socket(target.getHost(), target.getPort());
            var route = router.apply(client).orElse(null);
            if (route == null) {
                server.close();
                return;
            }
            sockets.add(server);
            Thread.ofVirtual().start(() -> copy(server, client, route.toClient()));
            copy(client, server, route.toServer());
        } catch (IOException e) {
            // the server is down
        } finally {
            sockets.remove(client);
        }
    }

    /** Copies bytes until either side closes its socket. A blocked link also holds back the end of the stream. */
    private void copy(Socket from, Socket to, Link link) {
        var buffer = new byte[1 << 16];
        var window = new Semaphore(WINDOW_BYTES);
        try (from;
                to) {
            to.setTcpNoDelay(true);
            Thread delivery = null;
            while (true) {
                int length = from.getInputStream()
                        .read(buffer, 0, link.bitsPerSecond == 0 ? buffer.length : Link.PACKET_BYTES);
                ownLink.awaitOpen();
                link.awaitOpen();
                if (length > 0) link.transmit(length);
                if (length > 0 && link.delay.isPositive()) {
                    window.acquire(length);
                    delivery = deliverLater(Arrays.copyOf(buffer, length), to, link.delay, delivery, window);
                    continue;
                }
                if (delivery != null) delivery.join();
                if (length < 0) return;
                to.getOutputStream().write(buffer, 0, length);
            }
        } catch (IOException | InterruptedException e) {
            // the connection was closed
        } finally {
            sockets.remove(from);
        }
    }

    private static Thread deliverLater(
            byte[] data, Socket to, Duration delay, @Nullable Thread previous, Semaphore window) {
        return Thread.ofVirtual().start(() -> {
            try {
                Thread.sleep(delay);
                if (previous != null) previous.join();
                to.getOutputStream().write(data);
            } catch (IOException | InterruptedException e) {
                // the connection was closed
            } finally {
                window.release(data.length);
            }
        });
    }

    /** Holds all bytes back, as if the server were frozen, and delivers them later. */
    public void pause() {
        ownLink.block();
    }

    /** Delivers the bytes that were held back, and everything after them. */
    public void resume() {
        ownLink.open();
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

package io.actd.testkit;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Free ports on loopback for tests. Thread-safe.
 *
 * <p>Several JVMs run tests at once, and a port looks free to all of them until its server has started, and again while
 * that server restarts. So a JVM reserves a block of ports by listening on the first port of the block, and returns
 * only ports of its own blocks.
 */
public final class Ports {
    private static final int LOWEST = 12_000;
    /** The README uses higher ports, and so do outgoing connections. */
    private static final int END = 22_000;

    private static final int BLOCK_SIZE = 100;
    private static final int BLOCKS = (END - LOWEST) / BLOCK_SIZE;
    /** Beyond this number a JVM releases its oldest block. */
    private static final int MAX_RESERVED_BLOCKS = 20;

    private static final Deque<ServerSocket> reservations = new ArrayDeque<>();
    private static int next = LOWEST;

    private Ports() {}

    /** Returns {@code count} distinct ports, each as by {@link #free()}. */
    public static int[] free(int count) {
        return IntStream.generate(Ports::free).limit(count).toArray();
    }

    /** Returns the first of {@code count} consecutive ports, each as by {@link #free()}. */
    public static synchronized int freeRange(int count) {
        if (count >= BLOCK_SIZE) throw new IllegalArgumentException("too many ports: " + count);
        int first = free();
        int last = first;
        while (last - first + 1 < count) {
            int port = free();
            if (port != last + 1) first = port;
            last = port;
        }
        return first;
    }

    /** Returns a port on which no process listens, and which no running test JVM has handed out recently. */
    public static synchronized int free() {
        try {
            while (true) {
                if (next % BLOCK_SIZE == 0) next = reserveBlock() + 1;
                try (var socket = listen(next++)) {
                    if (socket != null) return socket.getLocalPort();
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns whether a process accepts connections on this port. */
    public static boolean isOpen(int port) {
        try (var socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            return socket.isConnected();
        } catch (IOException refused) {
            return false;
        }
    }

    /** Returns the first port of the block. */
    private static int reserveBlock() throws IOException {
        int start = ThreadLocalRandom.current().nextInt(BLOCKS);
        for (int i = 0; i < BLOCKS; i++) {
            var reservation = listen(LOWEST + (start + i) % BLOCKS * BLOCK_SIZE);
            if (reservation == null) continue;
            reservations.add(reservation);
            if (reservations.size() > MAX_RESERVED_BLOCKS) reservations.remove().close();
            return reservation.getLocalPort();
        }
        throw new IOException("no free block of ports between " + LOWEST + " and " + END);
    }

    private static @Nullable ServerSocket listen(int port) {
        try {
            return new ServerSocket(port, 1, InetAddress.getLoopbackAddress());
        } catch (IOException inUse) {
            return null;
        }
    }
}

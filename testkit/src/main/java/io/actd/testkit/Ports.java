package io.actd.testkit;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.IntStream;

/** Free ports of this machine. */
public final class Ports {
    private static final int LOWEST = 12_000;
    /** Many systems use higher ports for outgoing connections, so a free port could be taken before the server binds it. */
    private static final int END = 32_000;

    /** Tests run in parallel, and a server may not listen on its port all the time. */
    private static final Set<Integer> GIVEN = ConcurrentHashMap.newKeySet();

    private Ports() {}

    /** So many different ports, as by {@link #free()}. */
    public static int[] free(int howMany) {
        return IntStream.generate(Ports::free).limit(howMany).toArray();
    }

    /** A port on loopback at which no process listens, and that was not returned lately. */
    public static int free() {
        while (true) {
            int port = ThreadLocalRandom.current().nextInt(LOWEST, END);
            if (GIVEN.size() > (END - LOWEST) / 2) GIVEN.clear();
            if (!GIVEN.add(port)) continue;
            try (var socket = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
                return socket.getLocalPort();
            } catch (IOException e) {
                // taken
            }
        }
    }
}

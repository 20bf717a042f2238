package io.actd.multijvm.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.actd.multijvm.client.Await;
import io.actd.testkit.Ports;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the proxy of {@code m2}. Both {@code m2} and the member that connects to it are this process. */
class PeerProxyTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(20);
    private static final long NOT_OURS = 1;

    private final Network network = new Network();
    private final int port = Ports.free(1)[0];
    private ServerSocket m2;
    private @Nullable PeerProxy proxy;

    @BeforeEach
    void listen() throws IOException {
        m2 = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        m2.setSoTimeout((int) TIMEOUT.toMillis());
    }

    @AfterEach
    void close() throws IOException {
        m2.close();
        if (proxy != null) {
            proxy.close();
        }
    }

    private void startProxy(long pidOfM1) {
        proxy = new PeerProxy("m2", port, m2.getLocalPort(), network, () -> Map.of("m1", pidOfM1));
    }

    private Socket dial() throws IOException {
        Socket caller = new Socket(InetAddress.getLoopbackAddress(), port);
        caller.setSoTimeout((int) TIMEOUT.toMillis());
        return caller;
    }

    @Test
    void connectionFromNonMember_isClosed() throws IOException {
        startProxy(NOT_OURS);
        try (Socket stranger = dial()) {
            assertEquals(-1, stranger.getInputStream().read());
        }
    }

    @Test
    void blockedLink_holdsDataBackUntilHealed() throws IOException {
        startProxy(ProcessHandle.current().pid());
        try (Socket m1 = dial()) {
            m1.getOutputStream().write(1);
            try (Socket heard = m2.accept()) {
                assertEquals(1, heard.getInputStream().read());
                network.block(List.of("m1", "m2"), (from, to) -> true);
                m1.getOutputStream().write(2);
                Await.until("one direction holds back data", TIMEOUT, () -> network.link("m1", "m2")
                        .hasHeldBack());
                assertFalse(network.isEffective());
                heard.getOutputStream().write(3);
                Await.until("both directions hold back data", TIMEOUT, network::isEffective);
                assertEquals(0, heard.getInputStream().available());
                network.heal();
                assertEquals(2, heard.getInputStream().read());
                assertEquals(3, m1.getInputStream().read());
            }
        }
    }
}

package io.actd.extensions.registry.dns;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.grpc.metrics.MetricRegistry;
import io.actd.persistence.environment.Clock;
import io.actd.testkit.Ports;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.xbill.DNS.Message;
import org.xbill.DNS.Name;
import org.xbill.DNS.Type;

/** Framing and the limits of connections. */
class DnsPortsTest {
    private final InetSocketAddress address = new InetSocketAddress("127.0.0.1", Ports.free());
    private final List<AutoCloseable> opened = new ArrayList<>();

    private DnsPorts listen(Duration idleTimeout) throws IOException {
        var metrics = new DnsMeters(new MetricRegistry());
        var hosts = new HostResolver(List.of(), Duration.ZERO, Runnable::run, Clock.system());
        var ports = new DnsPorts(new Responder(Name.root, 512, hosts, () -> null, metrics), metrics, 2, idleTimeout);
        opened.add(() -> ports.close().join());
        ports.bindTcp(address);
        return ports;
    }

    @AfterEach
    void close() throws Exception {
        for (var each : opened) each.close();
    }

    private Socket connect() throws IOException {
        var socket = new Socket(address.getAddress(), address.getPort());
        opened.add(socket);
        socket.setSoTimeout(30_000);
        return socket;
    }

    private static byte[] queries(int... ids) throws IOException {
        var bytes = new ByteArrayOutputStream();
        var out = new DataOutputStream(bytes);
        for (int id : ids) {
            var query = Messages.question("web.test", Type.A);
            query.getHeader().setID(id);
            out.writeShort(query.toWire().length);
            out.write(query.toWire());
        }
        return bytes.toByteArray();
    }

    private static int readId(Socket socket) throws IOException {
        var in = new DataInputStream(socket.getInputStream());
        return new Message(in.readNBytes(in.readUnsignedShort())).getHeader().getID();
    }

    private static void assertServed(Socket socket) throws IOException {
        socket.getOutputStream().write(queries(7));
        assertEquals(7, readId(socket));
    }

    @Test
    void pipelinedQueriesBeforeAHalfClose_areAllAnswered() throws IOException {
        listen(Duration.ofHours(1));
        var socket = connect();

        socket.getOutputStream().write(queries(IntStream.range(0, 500).toArray()));
        socket.shutdownOutput();

        for (int id = 0; id < 500; id++) assertEquals(id, readId(socket));
        assertEquals(-1, socket.getInputStream().read());
    }

    @Test
    void connectionAboveTheLimit_closesTheLeastRecentlyUsed() throws IOException {
        listen(Duration.ofHours(1));
        var first = connect();
        var second = connect();
        assertServed(second);
        assertServed(first);

        assertServed(connect());

        assertEquals(-1, second.getInputStream().read());
        assertServed(first);
    }

    @Test
    void silentConnection_isClosedAfterTheIdleTimeout() throws IOException {
        listen(Duration.ofMillis(200));

        assertEquals(-1, connect().getInputStream().read());
    }

    @Test
    void oversizedOrEmptyQuery_closesTheConnection() throws IOException {
        listen(Duration.ofHours(1));
        for (var length : List.of(new byte[] {-1, -1}, new byte[2])) {
            var socket = connect();

            socket.getOutputStream().write(length);

            assertEquals(-1, socket.getInputStream().read());
        }
    }

    @Test
    void udpPortInUse_failsWithItsAddress() throws IOException {
        var ports = listen(Duration.ofHours(1));
        opened.add(new DatagramSocket(address));

        var failure = assertThrows(IOException.class, () -> ports.bindUdp(address));

        assertTrue(String.valueOf(failure.getMessage()).startsWith("listen udp 127.0.0.1:" + address.getPort()));
    }
}

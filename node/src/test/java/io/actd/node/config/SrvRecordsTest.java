package io.actd.node.config;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.actd.node.Actd;
import io.actd.node.flag.ConfigException;
import io.actd.node.flag.Url;
import io.actd.testkit.Ports;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests SRV discovery (spec OP-50) against a DNS server that knows one service. */
class SrvRecordsTest {
    private static final String SERVICE = "_etcd-server-blue._tcp.example.org";

    private DatagramSocket socket;
    private volatile List<Integer> ports = List.of(2381, 2380);

    @BeforeEach
    void start() throws Exception {
        socket = new DatagramSocket(0, InetAddress.getLoopbackAddress());
        Thread.ofVirtual().start(this::serve);
    }

    @AfterEach
    void stop() {
        socket.close();
    }

    private void serve() {
        try {
            while (true) {
                var request = new DatagramPacket(new byte[512], 512);
                socket.receive(request);
                byte[] response = response(Arrays.copyOf(request.getData(), request.getLength()));
                socket.send(new DatagramPacket(response, response.length, request.getSocketAddress()));
            }
        } catch (IOException e) {
            // closed
        }
    }

    private byte[] response(byte[] request) throws IOException {
        int end = 12;
        while (request[end] != 0) end += request[end] + 1;
        end += 5; // the name's last byte, type and class
        var queryName = new String(request, 12, end - 17, StandardCharsets.US_ASCII);
        boolean known = queryName.contains("_etcd-server-blue");
        var bytes = new ByteArrayOutputStream();
        var out = new DataOutputStream(bytes);
        out.write(request, 0, 2);
        out.writeShort(known ? 0x8180 : 0x8183);
        out.writeShort(1);
        out.writeShort(known ? 2 : 0);
        out.writeInt(0);
        out.write(request, 12, end - 12);
        for (int port : known ? ports : List.<Integer>of()) {
            out.writeShort(0xc00c); // a pointer to the queried name
            out.writeShort(33);
            out.writeShort(1);
            out.writeInt(60);
            out.writeShort(6 + 11);
            out.writeInt(0);
            out.writeShort(port);
            out.writeByte(9);
            out.writeBytes("localhost");
            out.writeByte(0);
        }
        return bytes.toByteArray();
    }

    private Map<String, List<Url>> initialMembers(String suffix, String own) throws Exception {
        var servers = "dns://127.0.0.1:" + socket.getLocalPort();
        return SrvRecords.initialMembers(servers, "example.org", suffix, "me", List.of(Url.parse(own)));
    }

    @Test
    void srvRecords_nameThisMemberAndNumberPeers() throws Exception {
        var initialMembers = initialMembers("blue", "http://127.0.0.1:2381");
        assertEquals("{0=[http://localhost:2380], me=[http://localhost:2381]}", initialMembers.toString());
    }

    @Test
    void twoMembers_bootstrapOneCluster(@TempDir Path dir) throws Exception {
        ports = List.of(Ports.free(), Ports.free());
        var starts = ports.stream()
                .<Callable<Actd>>map(port -> () -> Actd.start(Map.of(
                        "name",
                        "m" + port,
                        "data-dir",
                        dir.resolve("m" + port).toString(),
                        "discovery-srv",
                        "example.org",
                        "discovery-srv-name",
                        "blue",
                        "listen-client-urls",
                        "http://127.0.0.1:0",
                        "advertise-client-urls",
                        "http://127.0.0.1:0",
                        "listen-peer-urls",
                        "http://127.0.0.1:" + port,
                        "initial-advertise-peer-urls",
                        "http://localhost:" + port)));
        System.setProperty("java.naming.provider.url", "dns://127.0.0.1:" + socket.getLocalPort());
        try (var threads = Executors.newFixedThreadPool(2)) {
            var members = threads.invokeAll(starts.toList(), 2, TimeUnit.MINUTES);
            try (var one = members.getFirst().get();
                    var other = members.getLast().get()) {
                assertFalse(one.isLeader() && other.isLeader(), "each member bootstrapped its own cluster");
            }
        } finally {
            System.clearProperty("java.naming.provider.url");
        }
    }

    @Test
    void missingRecords_areReported() {
        var without = assertThrows(ConfigException.class, () -> initialMembers("blue", "http://127.0.0.1:9"));
        assertEquals("cannot find local etcd member \"me\" in SRV records", without.getMessage());
        var none = assertThrows(ConfigException.class, () -> initialMembers("", "http://127.0.0.1:2381"));
        assertEquals(true, none.getMessage().startsWith("error querying DNS SRV records: _etcd-server-ssl._tcp."));
    }
}

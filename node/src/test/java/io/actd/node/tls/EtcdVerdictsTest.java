package io.actd.node.tls;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.actd.protocol.x509.CaTrustManager;
import io.actd.testkit.Etcd;
import io.actd.testkit.ExternalMember;
import io.actd.testkit.MemberFlags;
import io.actd.testkit.Ports;
import java.net.InetAddress;
import java.net.SocketException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;

/** Presents each chain of the {@link ChainTable} to etcd as a client, and to etcdctl as a server. */
@Tag("slow")
class EtcdVerdictsTest {
    private static final int TIMEOUT_MILLIS = 60_000;
    private static final TestCertificate SERVER = TestCertificate.root().leaf();

    @TempDir
    static Path dir;

    private static int port;
    private static ExternalMember etcd;

    @BeforeAll
    static void startEtcd() throws Exception {
        var command = new ArrayList<>(List.of(Etcd.binary("etcd")));
        port = Ports.free();
        var flags = MemberFlags.of(
                "m1", dir.resolve("m1"), "https://127.0.0.1:" + port, "http://127.0.0.1:" + Ports.free());
        var trusted = TestCertificate.write(dir.resolve("all.crt"), ChainTable.allTrusted(SERVER.top()));
        flags.put("trusted-ca-file", trusted.toString());
        flags.put(
                "cert-file",
                TestCertificate.write(dir.resolve("server.crt"), SERVER.chain()).toString());
        flags.put("key-file", SERVER.writeKey(dir.resolve("server.key")).toString());
        command.addAll(MemberFlags.arguments(flags));
        etcd = new ExternalMember(command, Map.of(), dir.resolve("log"));
        etcd.awaitReady();
    }

    @AfterAll
    static void stopEtcd() {
        if (etcd != null) etcd.close();
    }

    private static SSLContext presenting(ChainTable.Row row) throws Exception {
        return TestCertificate.presenting(
                row.presented(), new CaTrustManager(List.of(SERVER.top().x509())));
    }

    @ParameterizedTest
    @FieldSource("io.actd.node.tls.ChainTable#ROWS")
    void chainOfAClient_getsItsVerdictFromEtcd(ChainTable.Row row) throws Exception {
        try (var socket = presenting(row).getSocketFactory().createSocket("localhost", port)) {
            socket.setSoTimeout(TIMEOUT_MILLIS);
            boolean served;
            try {
                socket.getOutputStream().write("GET /version HTTP/1.0\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
                served = socket.getInputStream().read() == 'H';
            } catch (SSLException | SocketException refused) {
                served = false;
            }
            assertEquals(row.isClientAccepted(), served, row.name());
        }
    }

    /** A client finishes its handshake only if it has accepted the server. */
    @ParameterizedTest
    @FieldSource("io.actd.node.tls.ChainTable#ROWS")
    void chainOfAServer_getsItsVerdictFromEtcdctl(ChainTable.Row row) throws Exception {
        var sockets = presenting(row).getServerSocketFactory();
        try (var server = sockets.createServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            server.setSoTimeout(TIMEOUT_MILLIS);
            var command = List.of(
                    Etcd.binary("etcdctl"),
                    "--endpoints=https://" + row.host() + ":" + server.getLocalPort(),
                    "--cacert=" + TestCertificate.write(dir.resolve("ca.crt"), row.trusted()),
                    "--dial-timeout=1m",
                    "--command-timeout=1m",
                    "get",
                    "key");
            try (var etcdctl = new ExternalMember(command, Map.of(), dir.resolve("etcdctl.log"));
                    var socket = (SSLSocket) server.accept()) {
                socket.setSoTimeout(TIMEOUT_MILLIS);
                assertEquals(row.isServerAccepted(), finishesHandshake(socket), row.name());
            }
        }
    }

    private static boolean finishesHandshake(SSLSocket socket) throws Exception {
        socket.setHandshakeApplicationProtocolSelector((any, offered) -> "h2");
        try {
            socket.startHandshake();
            return true;
        } catch (SSLException | SocketException refused) {
            return false;
        }
    }
}

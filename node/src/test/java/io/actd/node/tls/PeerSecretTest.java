package io.actd.node.tls;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.actors.peer.PeerMetrics;
import io.actd.actors.peer.pekkocluster.PekkoCluster;
import io.actd.actors.peer.transport.PeerSecret;
import io.actd.actors.peer.transport.TcpNetwork;
import io.actd.node.config.NodeConfig;
import io.actd.persistence.environment.Clock;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.environment.Failpoints;
import io.actd.persistence.environment.SystemDisk;
import io.actd.protocol.join.ClusterInfoRequest;
import io.actd.protocol.join.ClusterInfoResponse;
import io.actd.testkit.Ports;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import javax.net.ServerSocketFactory;
import javax.net.SocketFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Which processes a peer port with a secret admits. In the tables, each letter stands for a secret. */
class PeerSecretTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final String MISMATCH = "peer secret is wrong or missing";

    @TempDir
    Path dir;

    private final List<AutoCloseable> opened = new ArrayList<>();
    private final AtomicInteger served = new AtomicInteger();
    private final int port = Ports.free();

    @AfterEach
    void close() throws Exception {
        for (var resource : opened) resource.close();
    }

    private static PeerSecret secret(String letters) {
        return letters.isEmpty()
                ? PeerSecret.NONE
                : PeerSecret.parse(letters.replaceAll("[A-Z]", "$0".repeat(32)).replace(' ', '\n'));
    }

    /** With a new certificate, as from {@code --peer-auto-tls}. */
    private PeerTls tls(String secrets) {
        return new PeerTls(
                () -> {
                    var files = SelfSignedCertificate.loadOrCreate(
                            Files.createTempDirectory(dir, "tls"), List.of("127.0.0.1"), 1);
                    return new TlsContext(NodeConfig.parse(Map.of("peer-auto-tls", "true"))
                            .security()
                            .peers()
                            .with(files));
                },
                List::of,
                secret(secrets));
    }

    private TcpNetwork network(String secrets) {
        var environment = new Environment(Clock.system(), new SystemDisk(), new SplittableRandom(), new Failpoints());
        var network = new TcpNetwork(new PeerMetrics() {}, environment, tls(secrets), PekkoCluster.NONE, urls -> {});
        opened.add(network);
        return network;
    }

    private String listen(String scheme, String secrets) throws IOException {
        var url = scheme + "://127.0.0.1:" + port;
        network(secrets).listen(List.of(url), Optional::empty, request -> {
            served.incrementAndGet();
            return CompletableFuture.completedFuture(ClusterInfoResponse.getDefaultInstance());
        });
        return url;
    }

    private CompletableFuture<?> ask(String url, String secrets) {
        return network(secrets).ask(url, ClusterInfoRequest.getDefaultInstance(), TIMEOUT, () -> {});
    }

    private void assertRejected(CompletableFuture<?> response) {
        var error = assertThrows(CompletionException.class, response::join).toString();
        assertTrue(error.contains(MISMATCH), error);
        assertEquals(0, served.get());
    }

    @ParameterizedTest
    @CsvSource({
        "http, A, A",
        "https, A, A",
        "http, A B, A",
        "http, B, A B",
        "http, none A, ''",
        "http, '', none A",
        "http, A, none A",
        "http, none A, A"
    })
    void oneSecretInCommon_isServed(String scheme, String server, String client) throws Exception {
        ask(listen(scheme, server), client).join();
        assertEquals(1, served.get());
    }

    @ParameterizedTest
    @CsvSource({"http, A, B", "https, A, B", "http, A, ''", "https, A, ''", "http, '', A", "http, A, none B"})
    void noSecretInCommon_isRejected(String scheme, String server, String client) throws Exception {
        assertRejected(ask(listen(scheme, server), client));
    }

    @Test
    void serverReflectsTheProof_isRejected() throws Exception {
        try (var impostor = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
            var response = ask("http://127.0.0.1:" + port, "A");
            try (var socket = impostor.accept()) {
                socket.getInputStream().skipNBytes(4);
                for (int bytes : new int[] {32, 64}) {
                    socket.getOutputStream().write(socket.getInputStream().readNBytes(bytes));
                }
                assertRejected(response);
            }
        }
    }

    @Test
    void recordedConnection_hasNoSecretAndCannotBeReplayed() throws Exception {
        listen("http", "A");
        var recorded = new ByteArrayOutputStream();
        ask("http://" + intercept(false, recorded), "A").join();
        assertFalse(recorded.toString(StandardCharsets.ISO_8859_1).contains("AAAAAAAA"));
        try (var socket = new Socket("127.0.0.1", port)) {
            socket.getOutputStream().write(recorded.toByteArray());
            assertEquals(32 + 64, socket.getInputStream().readAllBytes().length);
        }
        assertEquals(1, served.get());
    }

    @Test
    void manInTheMiddleOfAutoTls_isRejected() throws Exception {
        listen("https", "A");
        assertRejected(ask("https://" + intercept(true, new ByteArrayOutputStream()), "A"));
    }

    /** Forwards one connection to the server, and records what the client sends. Returns the address for the client. */
    private String intercept(boolean secure, OutputStream recorded) throws Exception {
        var context = SSLContext.getInstance("TLS");
        var keys = KeyMaterial.read(SelfSignedCertificate.loadOrCreate(dir, List.of("127.0.0.1"), 1));
        context.init(keys.managers(), InsecureTrustManagerFactory.INSTANCE.getTrustManagers(), null);
        var listener = (secure ? context.getServerSocketFactory() : ServerSocketFactory.getDefault())
                .createServerSocket(0, 1, InetAddress.getLoopbackAddress());
        var server = (secure ? context.getSocketFactory() : SocketFactory.getDefault()).createSocket("127.0.0.1", port);
        var threads = Executors.newCachedThreadPool();
        opened.addAll(List.of(listener, server, threads::shutdown));
        threads.submit(() -> {
            try (var client = listener.accept()) {
                threads.submit(() -> server.getInputStream().transferTo(client.getOutputStream()));
                var in = client.getInputStream();
                for (int next = in.read(); next >= 0; next = in.read()) {
                    recorded.write(next);
                    server.getOutputStream().write(next);
                }
                return client;
            }
        });
        return "127.0.0.1:" + listener.getLocalPort();
    }

    @ParameterizedTest
    @CsvSource({"A, A, true", "A B, B, true", "A, B, false"})
    void arteryHandshake_needsASecretInCommon(String server, String client, boolean accepted) {
        assertEquals(
                accepted,
                completesHandshake(
                        tls(server).arteryServer(), tls(client).forArtery().createClientSSLEngine("host", 1)));
    }

    @Test
    void arteryHandshakeWithASideThatTrustsAnyone_fails() throws Exception {
        assertFalse(completesHandshake(tls("A").arteryServer(), tls("").client("host", 1)));
        assertFalse(completesHandshake(tls("").server(), tls("A").loopbackClient()));
    }

    private static boolean completesHandshake(SSLEngine server, SSLEngine client) {
        var handler = new SslHandler(server);
        var sides = List.of(new EmbeddedChannel(new SslHandler(client)), new EmbeddedChannel(handler));
        try {
            for (int turn = 0; turn < 6; turn++) {
                var sent = sides.get(turn % 2).outboundMessages();
                while (!sent.isEmpty()) sides.get(1 - turn % 2).writeInbound(sent.remove());
            }
            return handler.handshakeFuture().isSuccess();
        } catch (DecoderException e) {
            return false;
        } finally {
            sides.forEach(EmbeddedChannel::releaseOutbound);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {" ", "none", "hunter2", "A hunter2", "A B C"})
    void invalidFile_isRejectedWithoutQuotingIt(String lines) {
        var error = assertThrows(IllegalArgumentException.class, () -> secret(lines))
                .toString();
        assertFalse(error.contains("hunter2") || error.contains("AAAA"), error);
    }
}

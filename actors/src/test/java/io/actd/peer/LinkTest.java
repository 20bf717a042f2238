package io.actd.peer;

import static io.actd.peer.ArteryMember.count;
import static io.actd.peer.ArteryTest.hasEnded;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.testkit.Authority;
import io.actd.testkit.Cable;
import io.actd.testkit.Ports;
import java.io.IOException;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLSession;
import javax.net.ssl.TrustManagerFactory;
import org.apache.pekko.remote.artery.tcp.SSLEngineProvider;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import scala.Option;

/** A {@link Link} from member 1 through a cable to the {@link PeerPort} of member 2. */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@SuppressWarnings("NullAway.Init") // by connect
class LinkTest {
    @TempDir
    Path directory;

    private final List<AutoCloseable> opened = new ArrayList<>();
    private final AtomicBoolean refusesCertificates = new AtomicBoolean();
    private final int port = Ports.free();
    private ArteryMember one;
    private ArteryMember two;
    private Cable cable;

    private <T extends AutoCloseable> T closedLater(T resource) {
        opened.add(resource);
        return resource;
    }

    @AfterEach
    void close() throws Exception {
        for (var resource : opened) resource.close();
    }

    private void connect(@Nullable SSLEngineProvider tls) throws Exception {
        cable = closedLater(new Cable("http://127.0.0.1:" + port));
        int own = Ports.free();
        one = closedLater(ArteryMember.startWithPort(1, own, own, tls));
        two = closedLater(
                ArteryMember.startWithPort(2, port, URI.create(cable.url()).getPort(), tls));
        ArteryMember.meet(one, two);
        one.awaitLinkTo(two);
    }

    @ParameterizedTest
    @ValueSource(strings = {"none", "TLSv1.2", "TLSv1.3"})
    void everyMessage_arrivesAsItWasInOrder_andArteryGetsThroughThePort(String version) throws Exception {
        connect(version.equals("none") ? null : new Engines(context(), version));
        var sent = new ArrayList<>(List.of(Samples.hugeAppend(4 << 20)));
        Samples.all()
                .filter(message -> !(message instanceof PeerMessage.SnapshotChunk))
                .forEach(sent::add);
        sent.forEach(one.transport::send);
        for (var message : sent) assertEquals(message, two.receive());
        assertEquals(0, one.toPeers.heldBytes());

        var chunks = Samples.all()
                .filter(PeerMessage.SnapshotChunk.class::isInstance)
                .toList();
        chunks.forEach(one.transport::send);
        for (var message : chunks) assertEquals(message, two.receive());
    }

    @Test
    void connectionEnds_thePeerIsReportedAsLost_andTheLinkComesBack() throws Exception {
        connect(null);
        one.lost.clear();
        cable.cut();
        one.await(() -> one.lost.contains(2L));
        one.awaitLinkTo(two);
    }

    @Test
    void peerDoesNotRead_fewPacketsWait_andThoseArriveInOrder() throws Exception {
        connect(null);
        one.awaitCounting();
        cable.mute();
        var huge = Samples.hugeAppend(30 << 20);
        one.transport.send(huge);
        int sent = 2 * Link.MOST_WAITING;
        for (int i = 0; i < sent; i++) one.transport.send(Samples.heartbeat(1, 2, i));
        one.await(() -> count(one.sendFailures, 2) >= sent - Link.MOST_WAITING);
        cable.unmute();
        assertEquals(huge, two.receive());
        for (int i = 0; i < Link.MOST_WAITING / 2; i++) assertEquals(Samples.heartbeat(1, 2, i), two.receive());
    }

    /** The connection stays open, as it does when the network drops its packets. */
    @Test
    void peerFallsSilent_theLinkEndsItsConnection_andDialsAgain() throws Exception {
        one = closedLater(ArteryMember.start(1));
        var peer = closedLater(new ServerSocket(port));
        one.knows(List.of(new PeerAddress(2, List.of("http://127.0.0.1:" + port))));
        var first = acceptLink(peer);
        first.getOutputStream()
                .write(PeerPort.GREETING.concat(PeerPort.GREETING).toArray());
        acceptLink(peer);
        assertTrue(hasEnded(first));
    }

    /** Skips the connections of Artery. */
    private Socket acceptLink(ServerSocket peer) throws IOException {
        var greeting = PeerPort.GREETING.toArray();
        while (true) {
            var socket = closedLater(peer.accept());
            if (Arrays.equals(greeting, socket.getInputStream().readNBytes(greeting.length))) return socket;
        }
    }

    @Test
    void memberWithoutPeerPort_isReachedAndHeard() throws Exception {
        var old = closedLater(ArteryMember.start(2));
        one = closedLater(ArteryMember.startWithPort(1, port, port, null));
        ArteryMember.meet(one, old);
        one.transport.send(Samples.heartbeat(1, 2, 1));
        assertEquals(Samples.heartbeat(1, 2, 1), old.receive());
        old.transport.send(Samples.heartbeat(2, 1, 1));
        assertEquals(Samples.heartbeat(2, 1, 1), one.receive());
    }

    @Test
    void strangersBeyondALimit_areEnded_andMembersGoOn() throws Exception {
        connect(null);
        for (int length : new int[] {0, -1, Packet.MAX_BYTES + 1}) {
            var stranger = greeting();
            stranger.getOutputStream()
                    .write(ByteBuffer.allocate(4).putInt(length).array());
            one.await(() -> hasEnded(stranger));
        }
        two.await(() -> count(two.receiveFailures, 0) >= 3);

        var silent = closedLater(new Socket("127.0.0.1", port));
        for (int i = 0; i < BoundedFraming.MOST_SILENT_CONNECTIONS; i++) closedLater(new Socket("127.0.0.1", port));
        one.await(() -> hasEnded(silent));

        var linked = greeting();
        assertTrue(linked.getInputStream().read() >= 0, "a beat");
        for (int i = 0; i < PeerPort.MOST_LINKS; i++) greeting();
        one.await(() -> hasEnded(linked));
        one.awaitLinkTo(two);
    }

    @Test
    void portWithTls_takesPacketsOnlyFromAnAcceptedCertificate() throws Exception {
        var context = context();
        connect(new Engines(context, "TLSv1.3"));
        var plain = greeting();
        plain.getOutputStream().write(frame(1));
        one.await(() -> hasEnded(plain));

        refusesCertificates.set(true);
        var refused = context.getSocketFactory().createSocket(greeting(), "127.0.0.1", port, true);
        try {
            refused.getOutputStream().write(frame(2));
        } catch (IOException endedAlready) {
            // as good as a later end
        }
        one.await(() -> hasEnded(refused));

        refusesCertificates.set(false);
        var accepted = context.getSocketFactory().createSocket(greeting(), "127.0.0.1", port, true);
        accepted.getOutputStream().write(frame(3));
        assertEquals(Samples.heartbeat(1, 2, 3), two.receive());
        assertFalse(hasEnded(accepted));
    }

    /** A connection to member 2 that has exchanged the greeting of links. */
    private Socket greeting() throws IOException {
        var socket = closedLater(new Socket("127.0.0.1", port));
        var greeting = PeerPort.GREETING.toArray();
        socket.getOutputStream().write(greeting);
        assertArrayEquals(greeting, socket.getInputStream().readNBytes(greeting.length));
        return socket;
    }

    private static byte[] frame(long commitIndex) {
        return Link.frame(Packet.Letter.of(Samples.CLUSTER, Samples.heartbeat(1, 2, commitIndex)))
                .toArray();
    }

    private Certificate certificate(String file) throws Exception {
        try (var pem = Files.newInputStream(directory.resolve(file))) {
            return CertificateFactory.getInstance("X.509").generateCertificate(pem);
        }
    }

    private SSLContext context() throws Exception {
        var pair = Authority.keys("EC", 256);
        new Authority(directory, "ca.crt").issue("member", "member", Duration.ofDays(1), pair, true, "127.0.0.1");
        var store = KeyStore.getInstance("PKCS12");
        store.load(null, null);
        store.setKeyEntry("member", pair.getPrivate(), new char[0], new Certificate[] {certificate("member.crt")});
        store.setCertificateEntry("ca", certificate("ca.crt"));
        var keys = KeyManagerFactory.getInstance("SunX509");
        keys.init(store, new char[0]);
        var trust = TrustManagerFactory.getInstance("SunX509");
        trust.init(store);
        var context = SSLContext.getInstance("TLS");
        context.init(keys.getKeyManagers(), trust.getTrustManagers(), null);
        return context;
    }

    private final class Engines implements SSLEngineProvider {
        private final SSLContext context;
        private final String version;

        Engines(SSLContext context, String version) {
            this.context = context;
            this.version = version;
        }

        @Override
        public SSLEngine createServerSSLEngine(String host, int at) {
            var engine = createClientSSLEngine(host, at);
            engine.setUseClientMode(false);
            engine.setNeedClientAuth(true);
            return engine;
        }

        @Override
        public SSLEngine createClientSSLEngine(String host, int at) {
            var engine = context.createSSLEngine();
            engine.setUseClientMode(true);
            engine.setEnabledProtocols(new String[] {version});
            return engine;
        }

        @Override
        public Option<Throwable> verifyClientSession(String host, SSLSession session) {
            return Option.empty();
        }

        @Override
        public Option<Throwable> verifyServerSession(String host, SSLSession session) {
            return refusesCertificates.get() ? Option.apply(new IOException("no member")) : Option.empty();
        }
    }
}

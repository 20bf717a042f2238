package io.actd.node.tls;

import static io.actd.node.tls.TestCertificate.root;
import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.actd.actors.peer.transport.PeerSecret;
import io.actd.grpc.client.TlsOptions;
import io.actd.grpc.transport.ListenEndpoint;
import io.actd.protocol.TlsException;
import io.actd.protocol.x509.CaTrustManager;
import io.actd.testkit.Polling;
import io.netty.buffer.ByteBufAllocator;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** A TLS session must not outlive the certificates that it was made with. */
@Tag("slow")
class ResumedSessionTest {
    private static final List<String> VERSIONS = List.of("TLSv1.2", "TLSv1.3");

    /** The engines of two contexts, which may resume the session of an earlier connection. */
    private record Link(String name, Supplier<SSLEngine> client, Supplier<SSLEngine> server) {
        void connect() throws SSLException {
            Handshake.between(client.get(), server.get());
        }

        Executable isRefused() {
            return () -> assertThrows(SSLException.class, this::connect, name);
        }
    }

    @TempDir
    Path dir;

    private final TestCertificate own = root().leaf();
    private final AtomicInteger fullHandshakes = new AtomicInteger();

    private TlsContext member(TestCertificate leaf, Path caFile, String version, TlsSettings.Provider provider)
            throws Exception {
        var files = new TlsSettings.KeyFiles(
                TestCertificate.write(Files.createTempFile(dir, "", ".crt"), leaf.chain()),
                leaf.writeKey(Files.createTempFile(dir, "", ".key")));
        var trust = new TlsSettings.Trust(Optional.of(caFile), true, Optional.empty(), List.of(), List.of());
        var protocol = new TlsSettings.Protocol(List.of(version), List.of(), provider);
        return new TlsContext(new TlsSettings(Optional.of(files), Optional.empty(), trust, false, protocol));
    }

    private Path caFile(TestCertificate... trusted) throws Exception {
        return TestCertificate.write(Files.createTempFile(dir, "", ".crt"), List.of(trusted));
    }

    /** Returns a client that resumes whenever it can, and counts the handshakes in which it cannot. */
    private Supplier<SSLEngine> client(TestCertificate leaf) throws Exception {
        var context = TestCertificate.presenting(
                leaf.chain(), new CaTrustManager(List.of(own.top().x509())) {
                    @Override
                    public void checkServerTrusted(X509Certificate[] chain, String keyType, SSLEngine engine)
                            throws CertificateException {
                        fullHandshakes.incrementAndGet();
                        super.checkServerTrusted(chain, keyType, engine);
                    }
                });
        return () -> clientOf(context);
    }

    private static SSLEngine clientOf(SSLContext context) {
        var engine = context.createSSLEngine("localhost", 1);
        engine.setUseClientMode(true);
        return engine;
    }

    /** Returns a link to each kind of port, with each version and provider. */
    private List<Link> ports(TestCertificate leaf, Path caFile) throws Exception {
        var links = new ArrayList<Link>();
        for (var version : VERSIONS) {
            for (var provider : List.of(TlsSettings.Provider.JDK, TlsSettings.Provider.BORINGSSL)) {
                var member = member(own, caFile, version, provider);
                links.add(new Link(provider + " " + version, client(leaf), () -> member.clientPort(ListenEndpoint.ALPN)
                        .newEngine(ByteBufAllocator.DEFAULT)));
            }
            var peer = member(own, caFile, version, TlsSettings.Provider.JDK);
            var artery = new PeerTls(() -> peer, List::of, PeerSecret.NONE).forArtery();
            links.add(new Link("peer " + version, client(leaf), peer::server));
            links.add(new Link("Artery " + version, client(leaf), () -> artery.createServerSSLEngine("localhost", 1)));
        }
        return links;
    }

    /** Returns links from a member and from a tool to a server that would resume their sessions. */
    private List<Link> clients(TestCertificate leaf) throws Exception {
        var links = new ArrayList<Link>();
        for (var version : VERSIONS) {
            var server = member(leaf, caFile(own.top()), version, TlsSettings.Provider.JDK);
            var peer = member(own, caFile(leaf.top()), version, TlsSettings.Provider.JDK);
            links.add(new Link("to a peer, " + version, () -> peer.client("localhost", 1), server::server));
            var options = new TlsOptions(caFile(leaf.top()), caFile(own), own.writeKey(dir.resolve("own.key")), false);
            var tool = options.jdkContext();
            links.add(new Link("tool, " + version, () -> clientOf(tool), server::server));
        }
        return links;
    }

    @Test
    void validChain_resumesUntilItsCaIsRemoved() throws Exception {
        var leaf = root().leaf();
        var caFile = caFile(leaf.top());
        var links = ports(leaf, caFile);
        var notResuming = new ArrayList<String>();
        for (var link : links) {
            link.connect();
            int before = fullHandshakes.get();
            link.connect();
            if (fullHandshakes.get() > before) notResuming.add(link.name());
        }
        notResuming.remove("BORINGSSL TLSv1.3"); // Netty turns off BoringSSL's tickets, which TLS 1.3 needs
        assertEquals(List.of(), notResuming);
        TestCertificate.write(caFile, List.of(root(), root()));
        assertAll(links.stream().map(Link::isRefused));
    }

    @Test
    void leafOrCaExpired_sessionIsNotResumed() throws Exception {
        // A slow host may not finish the first handshakes in time.
        for (var lifetime = Duration.ofSeconds(3); ; lifetime = lifetime.multipliedBy(2)) {
            var end = Instant.now().plus(lifetime);
            var links = new ArrayList<Link>();
            try {
                for (var leaf : List.of(
                        root().leaf().until(end),
                        root().ca().until(end).leaf(),
                        root().until(end).leaf())) {
                    links.addAll(ports(leaf, caFile(leaf.top())));
                    links.addAll(clients(leaf));
                }
                for (var link : links) link.connect();
            } catch (SSLException | TlsException e) {
                if (Instant.now().isBefore(end.minusSeconds(1))) throw e;
                continue;
            }
            var later = end.plusSeconds(CaTrustManager.CLIENT_SESSION_SECONDS);
            Polling.await("the expiry", lifetime.plusMinutes(1), () -> Optional.of(Instant.now())
                    .filter(later::isBefore));
            assertAll(links.stream().map(Link::isRefused));
            return;
        }
    }
}

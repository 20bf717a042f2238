package io.actd.node.tls;

import static io.actd.grpc.TestServer.await;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.grpc.transport.ListenEndpoint;
import io.actd.testkit.TestCa;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.ssl.SslHandler;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RevocationCheckTest {
    private static final int SERIAL_OF_ALICE = 3;

    @TempDir
    Path dir;

    @ParameterizedTest
    @CsvSource({"JDK, client", "BORINGSSL, client", "JDK, peer"})
    void certificateIsRevoked_onlyItsConnectionIsClosed(TlsSettings.Provider provider, String port) throws Exception {
        var ca = new TestCa(dir, "ca.crt");
        for (var name : List.of("server", "alice", "bob")) ca.issue(name, name, "127.0.0.1");
        ca.revoke("crl.der", 99);
        var member = context("server", provider);
        var alice = connect("alice", accept(member, port));
        var bob = connect("bob", accept(member, port));
        assertTrue(staysOpen(alice));

        Files.delete(dir.resolve("crl.der"));
        ca.revoke("crl.der", SERIAL_OF_ALICE);
        await("the connection to be closed", () -> !staysOpen(alice));
        assertTrue(staysOpen(bob));
    }

    @ParameterizedTest
    @CsvSource({"JDK, client", "BORINGSSL, client", "JDK, peer"})
    void caIsRemoved_onlyItsConnectionIsClosed(TlsSettings.Provider provider, String port) throws Exception {
        var kept = new TestCa(dir, "kept.crt");
        kept.issue("server", "server", "127.0.0.1");
        kept.intermediate("middle.crt").issue("leaf", "bob");
        join("bob.crt", "leaf.crt", "middle.crt");
        join("bob.key", "leaf.key");
        new TestCa(dir, "removed.crt").issue("alice", "alice");
        join("ca.crt", "kept.crt", "removed.crt");
        var member = context("server", provider);
        var alice = connect("alice", accept(member, port));
        var bob = connect("bob", accept(member, port));
        assertTrue(staysOpen(alice));

        join("ca.crt", "kept.crt");
        await("the connection to be closed", () -> !staysOpen(alice));
        assertTrue(staysOpen(bob) && staysOpen(bob));
    }

    @Test
    void caOfTheDialedPeerIsRemoved_connectionIsClosed() throws Exception {
        new TestCa(dir, "kept.crt").issue("alice", "alice");
        new TestCa(dir, "removed.crt").issue("server", "server", "127.0.0.1");
        join("ca.crt", "kept.crt", "removed.crt");
        var member = context("alice", TlsSettings.Provider.JDK);
        var dialing = new SslHandler(member.client("127.0.0.1", 1));
        member.closeWhenRevoked(dialing);
        var outgoing = new EmbeddedChannel(dialing);
        connect(
                outgoing,
                new SslHandler(context("server", TlsSettings.Provider.JDK).server()));
        assertTrue(staysOpen(outgoing) && staysOpen(outgoing));

        join("ca.crt", "kept.crt");
        await("the connection to be closed", () -> !staysOpen(outgoing));
    }

    @Test
    void certificateExpiredSinceTheHandshake_isTrustedOnlyWhileItsCaIs() {
        var root = TestCertificate.root();
        var leaf = root.leaf().expired();
        var chain = TestCertificate.x509(leaf.chain());
        var handshake = leaf.x509().getNotAfter().toInstant().minusSeconds(1);
        var settings = settings("server", TlsSettings.Provider.JDK);
        var namesake = TestCertificate.root().withNameOf(root);

        assertTrue(verifier(settings, root).stillTrusts(chain, false, handshake));
        assertFalse(verifier(settings, namesake).stillTrusts(chain, false, handshake));
    }

    @Test
    void caRenewedAfterTheHandshake_stillCoversTheConnection() {
        var root = TestCertificate.root();
        var renewed = TestCertificate.root().withNameAndKeysOf(root).since(Instant.now());
        var verifier = verifier(settings("server", TlsSettings.Provider.JDK), renewed);
        var chain = TestCertificate.x509(root.leaf().chain());

        assertTrue(verifier.stillTrusts(chain, false, Instant.now().minusSeconds(60)));
    }

    private static CertificateVerifier verifier(TlsSettings settings, TestCertificate trusted) {
        return new CertificateVerifier(settings, List.of(trusted.x509()), List.of());
    }

    private void join(String target, String... parts) throws IOException {
        var text = new StringBuilder();
        for (var part : parts) text.append(Files.readString(dir.resolve(part)));
        Files.writeString(dir.resolve(target), text);
    }

    private TlsContext context(String name, TlsSettings.Provider provider) throws Exception {
        return new TlsContext(settings(name, provider), Runnable::run);
    }

    private TlsSettings settings(String name, TlsSettings.Provider provider) {
        var files = new TlsSettings.KeyFiles(dir.resolve(name + ".crt"), dir.resolve(name + ".key"));
        var crl = Optional.of(dir.resolve("crl.der")).filter(Files::exists);
        var trust = new TlsSettings.Trust(Optional.of(dir.resolve("ca.crt")), true, crl, List.of(), List.of());
        var protocol = new TlsSettings.Protocol(List.of("TLSv1.3"), List.of(), provider);
        return new TlsSettings(Optional.of(files), Optional.empty(), trust, false, protocol);
    }

    private static SslHandler accept(TlsContext member, String port) {
        if (port.equals("client")) {
            return member.clientPort(ListenEndpoint.ALPN).newHandler(ByteBufAllocator.DEFAULT, Runnable::run);
        }
        var handler = new SslHandler(member.server());
        member.closeWhenRevoked(handler);
        return handler;
    }

    /** Returns the member's end of a new connection. */
    private EmbeddedChannel connect(String name, SslHandler accepted) throws Exception {
        var client = new EmbeddedChannel(
                new SslHandler(context(name, TlsSettings.Provider.JDK).client("127.0.0.1", 1)));
        return connect(client, accepted);
    }

    private static EmbeddedChannel connect(EmbeddedChannel client, SslHandler accepted) throws Exception {
        var server = new EmbeddedChannel(accepted);
        await("the handshake", () -> {
            deliver(client, server);
            deliver(server, client);
            return accepted.handshakeFuture().isSuccess();
        });
        return server;
    }

    private static void deliver(EmbeddedChannel from, EmbeddedChannel to) {
        from.runPendingTasks();
        while (!from.outboundMessages().isEmpty()) {
            to.writeInbound(from.outboundMessages().remove());
        }
    }

    private static boolean staysOpen(EmbeddedChannel channel) {
        channel.advanceTimeBy(5, TimeUnit.SECONDS);
        channel.runPendingTasks();
        return channel.isOpen();
    }
}

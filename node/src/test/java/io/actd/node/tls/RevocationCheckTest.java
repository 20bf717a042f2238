package io.actd.node.tls;

import static io.actd.grpc.TestServer.await;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.grpc.transport.ListenEndpoint;
import io.actd.testkit.TestCa;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.ssl.SslHandler;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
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

    private TlsContext context(String name, TlsSettings.Provider provider) throws Exception {
        var files = new TlsSettings.KeyFiles(dir.resolve(name + ".crt"), dir.resolve(name + ".key"));
        var trust = new TlsSettings.Trust(
                Optional.of(dir.resolve("ca.crt")), true, Optional.of(dir.resolve("crl.der")), List.of(), List.of());
        var protocol = new TlsSettings.Protocol(List.of("TLSv1.3"), List.of(), provider);
        return new TlsContext(new TlsSettings(Optional.of(files), Optional.empty(), trust, false, protocol));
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
        var server = new EmbeddedChannel(accepted);
        var client = new EmbeddedChannel(
                new SslHandler(context(name, TlsSettings.Provider.JDK).client("127.0.0.1", 1)));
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

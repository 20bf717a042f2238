package io.actd.node.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.node.Actd;
import io.actd.testkit.Ports;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.Socket;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ClientUrlsTest {
    @Test
    void unixSocketAndSharedPort_areServed(@TempDir Path dir) throws Exception {
        int port = Ports.free();
        var socket = dir.resolve("s");
        var urls = Set.of(
                "http://127.0.0.1:" + port, "https://127.0.0.1:" + port, "unix://" + socket, "unixs://" + socket);
        var peer = "http://127.0.0.1:" + Ports.free();
        var flags = Map.of(
                "data-dir",
                dir.resolve("data").toString(),
                "auto-tls",
                "true",
                "listen-client-urls",
                String.join(",", urls),
                "advertise-client-urls",
                String.join(",", urls),
                "listen-peer-urls",
                peer,
                "initial-advertise-peer-urls",
                peer,
                "initial-cluster",
                "default=" + peer);
        var tls = SSLContext.getInstance("TLS");
        tls.init(null, InsecureTrustManagerFactory.INSTANCE.getTrustManagers(), null);
        try (var member = Actd.start(flags);
                var plain = new Socket("127.0.0.1", port);
                var secure = tls.getSocketFactory().createSocket("127.0.0.1", port);
                var unix = SocketChannel.open(UnixDomainSocketAddress.of(socket))) {
            assertEquals(urls, Set.copyOf(member.clientUrls()));
            assertServed(plain.getOutputStream(), plain.getInputStream());
            assertServed(secure.getOutputStream(), secure.getInputStream());
            assertServed(Channels.newOutputStream(unix), Channels.newInputStream(unix));
        }
    }

    private static void assertServed(OutputStream out, InputStream in) throws IOException {
        out.write("GET /version HTTP/1.0\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
        var response = new String(in.readAllBytes(), StandardCharsets.US_ASCII);
        assertTrue(response.contains("etcdserver"), response);
    }
}

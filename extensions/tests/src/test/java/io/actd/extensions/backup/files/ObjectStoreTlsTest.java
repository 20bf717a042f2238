package io.actd.extensions.backup.files;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import io.actd.protocol.Pem;
import io.actd.testkit.TestCa;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Which certificates of an S3 endpoint are accepted. Each has the endpoint's host as its common name. */
@Tag("slow")
class ObjectStoreTlsTest {
    private static final byte[] CONTENT = {42};

    @TempDir
    Path dir;

    @Test
    void hostAsAlternativeName_isAccepted() throws Exception {
        assertArrayEquals(CONTENT, readFromServerCertifiedFor("localhost"));
    }

    @Test
    void hostOnlyAsCommonName_isRefused() {
        var error = assertThrows(IOException.class, this::readFromServerCertifiedFor);
        assertTrue(error.getMessage().contains("is not valid for localhost"), error::getMessage);
    }

    private byte[] readFromServerCertifiedFor(String... hosts) throws Exception {
        new TestCa(dir, "ca.crt").issue("server", "localhost", hosts);
        var tls = SslContextBuilder.forServer(
                        Pem.privateKey(dir.resolve("server.key")), Pem.certificates(dir.resolve("server.crt")))
                .sslProvider(SslProvider.JDK);
        var server = HttpsServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.setHttpsConfigurator(new HttpsConfigurator(((JdkSslContext) tls.build()).context()));
        server.createContext("/", exchange -> {
            try (exchange) {
                exchange.sendResponseHeaders(200, CONTENT.length);
                exchange.getResponseBody().write(CONTENT);
            }
        });
        server.start();
        S3Server.configure("https://localhost:" + server.getAddress().getPort(), S3Server.USER);
        try (var jvm = TestCa.trustInJvm(dir.resolve("ca.crt"));
                var store = ObjectStore.open("s3://backups/a", line -> {})) {
            return store.read("object");
        } finally {
            server.stop(0);
            S3Server.clearConfiguration();
        }
    }
}

package io.actd.node.tls;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.node.Actd;
import io.actd.persistence.identity.MemberIds;
import io.actd.testkit.MemberFlags;
import io.actd.testkit.Ports;
import io.actd.testkit.TestCa;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** To whom a peer port lists the members (spec OP-79). */
@Tag("slow")
class PeerHttpTest {
    @TempDir
    Path dir;

    private final String address = "://127.0.0.1:" + Ports.free();

    private Actd start(String scheme, Map<String, String> files) throws Exception {
        var flags = MemberFlags.of("m", dir.resolve("data"), "http://127.0.0.1:0", scheme + address);
        flags.put("initial-cluster-token", "token");
        files.forEach((flag, name) -> flags.put(flag, dir.resolve(name).toString()));
        return Actd.start(flags);
    }

    private static HttpResponse<String> get(HttpClient.Builder builder, String url) throws Exception {
        try (var client = builder.build()) {
            return client.send(HttpRequest.newBuilder(URI.create(url)).build(), HttpResponse.BodyHandlers.ofString());
        }
    }

    private HttpResponse<String> getMembersAs(String name) throws Exception {
        var tls = SslContextBuilder.forClient()
                .sslProvider(SslProvider.JDK)
                .trustManager(dir.resolve("ca.crt").toFile());
        if (!name.isEmpty()) {
            tls.keyManager(
                    dir.resolve(name + ".crt").toFile(),
                    dir.resolve(name + ".key").toFile());
        }
        return get(
                HttpClient.newBuilder().sslContext(((JdkSslContext) tls.build()).context()),
                "https" + address + "/members");
    }

    @Test
    void plainPort_servesMembersAndVersion() throws Exception {
        var url = "http" + address;
        try (var member = start("http", Map.of())) {
            var response = get(HttpClient.newBuilder(), url + "/members");
            var id = Long.toUnsignedString(MemberIds.initial(List.of(url), "token"));
            var expected = "[{\"id\":" + id + ",\"peerURLs\":[\"" + url + "\"],\"name\":\"m\"";
            assertTrue(response.body().startsWith(expected), response::body);
            assertTrue(response.headers().firstValue("X-Etcd-Cluster-ID").isPresent());
            assertTrue(get(HttpClient.newBuilder(), url + "/version").body().startsWith("{\"etcdserver\":\"3."));
        }
    }

    @Test
    void portWithTrustedCa_requiresACertificate() throws Exception {
        new TestCa(dir, "ca.crt").issue("peer", "peer", "127.0.0.1");
        var files = Map.of("peer-cert-file", "peer.crt", "peer-key-file", "peer.key", "peer-trusted-ca-file", "ca.crt");
        try (var member = start("https", files)) {
            assertThrows(IOException.class, () -> getMembersAs(""));
            assertEquals(200, getMembersAs("peer").statusCode());
        }
    }

    @Test
    void portWithSecret_refusesHttp() throws Exception {
        Files.writeString(dir.resolve("secret"), "s".repeat(32));
        try (var member = start("http", Map.of("peer-secret-file", "secret"))) {
            assertEquals(
                    403,
                    get(HttpClient.newBuilder(), "http" + address + "/members").statusCode());
        }
    }
}

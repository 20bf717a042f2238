package io.actd.grpc.recorded;

import io.actd.grpc.transport.ListenEndpoint;
import io.actd.testkit.TestCa;
import io.grpc.ManagedChannel;
import io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Supplier;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/** The certificates of a scenario with TLS: one for the server, and one for each client name in the steps. */
public final class Certificates implements AutoCloseable {
    private static final char[] NO_PASSWORD = {};

    private final Path dir;
    private final TestCa ca;
    private final Map<String, ManagedChannel> channels = new HashMap<>();

    public Certificates(Path dir) {
        this.dir = dir;
        this.ca = new TestCa(dir, "ca.crt");
    }

    /** @param clientCertRequired whether clients must present a certificate */
    public Supplier<SslContext> server(boolean clientCertRequired) throws Exception {
        var keyPair = TestCa.keys("EC", 256);
        ca.issue("server", "server", Duration.ofDays(1), keyPair, true, "127.0.0.1");
        var context = SslContextBuilder.forServer(keyPair.getPrivate(), (X509Certificate) read("server.crt"))
                .sslProvider(SslProvider.JDK)
                .trustManager((X509Certificate) read("ca.crt"))
                .clientAuth(clientCertRequired ? ClientAuth.REQUIRE : ClientAuth.NONE)
                .applicationProtocolConfig(ListenEndpoint.ALPN)
                .build();
        return () -> context;
    }

    /** @param commonName of the client certificate; empty for no certificate */
    public SSLContext client(String commonName) throws Exception {
        var store = KeyStore.getInstance("PKCS12");
        store.load(null, NO_PASSWORD);
        store.setCertificateEntry("ca", read("ca.crt"));
        if (!commonName.isEmpty()) {
            var keyPair = TestCa.keys("EC", 256);
            ca.issue(commonName, commonName, Duration.ofDays(1), keyPair, false, "127.0.0.1");
            var displayed = new Certificate[] {read(commonName + ".crt")};
            store.setKeyEntry("client", keyPair.getPrivate(), NO_PASSWORD, displayed);
        }
        var keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        keys.init(store, NO_PASSWORD);
        var trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        trust.init(store);
        var context = SSLContext.getInstance("TLS");
        context.init(keys.getKeyManagers(), trust.getTrustManagers(), null);
        return context;
    }

    private Certificate read(String file) throws Exception {
        try (InputStream in = Files.newInputStream(dir.resolve(file))) {
            return CertificateFactory.getInstance("X.509").generateCertificate(in);
        }
    }

    /** @param commonName of the client certificate; empty for no certificate */
    ManagedChannel channel(int port, String commonName) throws Exception {
        var known = channels.get(commonName);
        if (known != null) return known;
        var context =
                GrpcSslContexts.forClient().trustManager(dir.resolve("ca.crt").toFile());
        if (!commonName.isEmpty()) {
            ca.issue(commonName, commonName);
            context.keyManager(
                    dir.resolve(commonName + ".crt").toFile(),
                    dir.resolve(commonName + ".key").toFile());
        }
        var channel = NettyChannelBuilder.forAddress("127.0.0.1", port)
                .sslContext(context.build())
                .build();
        channels.put(commonName, channel);
        return channel;
    }

    @Override
    public void close() {
        channels.values().forEach(ManagedChannel::shutdownNow);
    }
}

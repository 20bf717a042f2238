package io.actd.pekko.grpc;

import com.typesafe.config.Config;
import io.actd.protocol.Pem;
import io.actd.protocol.TlsException;
import io.actd.protocol.x509.CaTrustManager;
import io.grpc.netty.shaded.io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.shaded.io.netty.buffer.ByteBufAllocator;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContextBuilder;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslProvider;
import java.nio.file.Path;
import java.util.List;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSessionContext;
import javax.net.ssl.TrustManager;
import org.apache.pekko.grpc.GrpcClientSettings;
import org.jspecify.annotations.Nullable;

/**
 * A TLS context that reads its PEM files for each connection, so that renewed certificates need no restart. While the
 * files are unreadable, as in the middle of a renewal, their previous content stays in use.
 *
 * <p>The context of {@code actd-client} does not fit here, because Pekko gRPC has its own copy of Netty's classes.
 */
final class PemSslContext extends SslContext {
    // Empty if not set.
    private final String trustedCa;
    private final String certificate;
    private final String key;

    /** That of Pekko's setting {@code trusted}. */
    private final @Nullable TrustManager trusted;

    private volatile SslContext latest;

    private PemSslContext(Config files, @Nullable TrustManager trusted) throws TlsException, SSLException {
        this.trustedCa = files.getString("trusted-ca");
        this.certificate = files.getString("certificate");
        this.key = files.getString("key");
        this.trusted = trusted;
        if (certificate.isEmpty() != key.isEmpty()) {
            throw new IllegalArgumentException("tls.certificate and tls.key must be set together");
        }
        if (trusted != null && !trustedCa.isEmpty()) {
            throw new IllegalArgumentException("set either trusted or tls.trusted-ca");
        }
        this.latest = load();
    }

    /**
     * Returns the context for the settings below {@code tls}, or null if they name no file.
     *
     * @throws IllegalArgumentException if they contradict each other or Pekko's settings, or a file is unusable
     */
    static @Nullable SslContext of(Config files, GrpcClientSettings settings) {
        if (files.root().unwrapped().values().stream().allMatch(""::equals)) return null;
        if (!settings.useTls()) throw new IllegalArgumentException("the files below tls need use-tls = true");
        var trusted = settings.trustManager();
        try {
            return new PemSslContext(files, trusted.isDefined() ? trusted.get() : null);
        } catch (TlsException | SSLException e) {
            throw new IllegalArgumentException("cannot read certificates: " + e.getMessage(), e);
        }
    }

    private SslContext load() throws TlsException, SSLException {
        var builder = GrpcSslContexts.configure(SslContextBuilder.forClient(), SslProvider.JDK);
        if (trusted != null) builder.trustManager(trusted);
        if (!trustedCa.isEmpty()) builder.trustManager(new CaTrustManager(Pem.certificates(Path.of(trustedCa))));
        if (!certificate.isEmpty()) {
            var identity = Pem.certifiedKey(Path.of(certificate), Path.of(key));
            builder.keyManager(identity.key(), identity.chain());
        }
        return builder.build();
    }

    private SslContext reload() {
        try {
            latest = load();
        } catch (TlsException | SSLException e) {
            System.getLogger(PemSslContext.class.getName())
                    .log(System.Logger.Level.WARNING, "using the previous certificates: " + e.getMessage());
        }
        return latest;
    }

    @Override
    public SSLEngine newEngine(ByteBufAllocator allocator) {
        return reload().newEngine(allocator);
    }

    @Override
    public SSLEngine newEngine(ByteBufAllocator allocator, String host, int port) {
        return reload().newEngine(allocator, host, port);
    }

    @Override
    public boolean isClient() {
        return true;
    }

    @Override
    public List<String> cipherSuites() {
        return latest.cipherSuites();
    }

    @Override
    public SSLSessionContext sessionContext() {
        return latest.sessionContext();
    }

    @Override
    @SuppressWarnings("deprecation") // abstract in SslContext
    public io.grpc.netty.shaded.io.netty.handler.ssl.ApplicationProtocolNegotiator applicationProtocolNegotiator() {
        return latest.applicationProtocolNegotiator();
    }
}

package io.actd.client;

import io.actd.protocol.Pem;
import io.actd.protocol.ServerNames;
import io.actd.protocol.TlsErrors;
import io.actd.protocol.TlsException;
import io.actd.protocol.x509.CaTrustManager;
import io.grpc.netty.GrpcSslContexts;
import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLSessionContext;
import org.jspecify.annotations.Nullable;

/**
 * A TLS context that is rebuilt before a handshake if its files have changed. While they cannot be read, the previous
 * context stays in use.
 *
 * <p>gRPC's {@code AdvancedTlsX509KeyManager} cannot replace it. That class looks at the files at most once a minute,
 * reads only PKCS #8, and accepts a key that does not match its certificate.
 */
final class ReloadingSslContext extends SslContext {
    private final Tls tls;
    private final List<Path> files;

    // Guarded by this.
    private List<Object> fingerprint;
    private SslContext context;

    private ReloadingSslContext(Tls tls) throws IOException, TlsException {
        this.tls = tls;
        this.files = Stream.of(tls.trustedCa(), tls.certificate(), tls.key())
                .filter(Objects::nonNull)
                .toList();
        this.fingerprint = fingerprint(files);
        this.context = build(tls);
    }

    /** @throws IllegalArgumentException if a file cannot be read; the message names it */
    static SslContext context(@Nullable Tls tls) {
        try {
            return new ReloadingSslContext(tls != null ? tls : new Tls(null, null, null));
        } catch (IOException e) {
            throw new IllegalArgumentException("cannot read certificates: " + e, e);
        } catch (TlsException e) {
            throw new IllegalArgumentException("cannot read certificates: " + e.getMessage(), e);
        }
    }

    private static SslContext build(Tls tls) throws IOException, TlsException {
        var builder = GrpcSslContexts.configure(SslContextBuilder.forClient(), SslProvider.JDK)
                .trustManager(
                        new CaTrustManager(tls.trustedCa() == null ? List.of() : Pem.certificates(tls.trustedCa())))
                .sessionTimeout(CaTrustManager.CLIENT_SESSION_SECONDS);
        if (tls.certificate() != null && tls.key() != null) {
            var key = Pem.privateKey(tls.key());
            var chain = Pem.certificates(tls.certificate());
            if (!Pem.isMatchingPair(key, chain.get(0).getPublicKey())) {
                throw new TlsException(TlsErrors.keyMismatch(tls.key(), tls.certificate()));
            }
            builder.keyManager(key, chain);
        }
        return builder.build();
    }

    private static List<Object> fingerprint(List<Path> files) throws IOException {
        var fingerprint = new ArrayList<>();
        for (var file : files) {
            fingerprint.add(Files.getLastModifiedTime(file));
            fingerprint.add(Files.size(file));
        }
        return fingerprint;
    }

    private synchronized SslContext current() {
        try {
            var now = fingerprint(files);
            if (!now.equals(fingerprint)) {
                context = build(tls);
                fingerprint = now;
            }
        } catch (IOException | TlsException e) {
            System.getLogger("io.actd.client")
                    .log(System.Logger.Level.WARNING, "failed to reload certificates: " + files, e);
        }
        return context;
    }

    @Override
    public boolean isClient() {
        return true;
    }

    @Override
    public SSLEngine newEngine(ByteBufAllocator allocator) {
        return current().newEngine(allocator);
    }

    @Override
    public SSLEngine newEngine(ByteBufAllocator allocator, String host, int port) {
        var engine = current().newEngine(allocator, host, port);
        ServerNames.indicate(engine);
        return engine;
    }

    @Override
    public List<String> cipherSuites() {
        return current().cipherSuites();
    }

    @Override
    public SSLSessionContext sessionContext() {
        return current().sessionContext();
    }

    @Override
    @SuppressWarnings("deprecation") // abstract in SslContext
    public io.netty.handler.ssl.ApplicationProtocolNegotiator applicationProtocolNegotiator() {
        return current().applicationProtocolNegotiator();
    }
}

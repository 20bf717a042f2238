package io.actd.client;

import io.grpc.netty.shaded.io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.shaded.io.netty.buffer.ByteBufAllocator;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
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
 */
final class TlsFiles extends SslContext {
    private final Tls tls;
    private final List<Path> files;

    // Guarded by this.
    private List<Object> stamp;
    private SslContext context;

    private TlsFiles(Tls tls) throws IOException, GeneralSecurityException {
        this.tls = tls;
        this.files = Stream.of(tls.trustedCa(), tls.certificate(), tls.key())
                .filter(Objects::nonNull)
                .toList();
        this.stamp = stamp(files);
        this.context = build(tls);
    }

    /**
     * @throws IllegalArgumentException if a file cannot be read; the message names it
     */
    static SslContext context(@Nullable Tls tls) {
        try {
            return new TlsFiles(tls != null ? tls : new Tls(null, null, null));
        } catch (IOException | GeneralSecurityException e) {
            throw new IllegalArgumentException("cannot read certificates: " + e, e);
        }
    }

    private static SslContext build(Tls tls) throws IOException, GeneralSecurityException {
        var builder = GrpcSslContexts.forClient();
        if (tls.trustedCa() != null) builder.trustManager(Pem.certificates(tls.trustedCa()));
        if (tls.certificate() != null && tls.key() != null) {
            builder.keyManager(Pem.key(tls.key()), Pem.certificates(tls.certificate()));
        }
        return builder.build();
    }

    private static List<Object> stamp(List<Path> files) throws IOException {
        var stamp = new ArrayList<>();
        for (var file : files) {
            stamp.add(Files.getLastModifiedTime(file));
            stamp.add(Files.size(file));
        }
        return stamp;
    }

    private synchronized SslContext current() {
        try {
            var now = stamp(files);
            if (!now.equals(stamp)) {
                context = build(tls);
                stamp = now;
            }
        } catch (IOException | GeneralSecurityException e) {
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
        return current().newEngine(allocator, host, port);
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
    public io.grpc.netty.shaded.io.netty.handler.ssl.ApplicationProtocolNegotiator applicationProtocolNegotiator() {
        return current().applicationProtocolNegotiator();
    }
}

package io.actd.grpc.client;

import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.SslContext;
import java.io.IOException;
import java.util.List;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLSessionContext;

/**
 * Reads the files of {@link TlsOptions} again whenever a channel reconnects. A command can run for longer than its
 * certificate lasts. Thread-safe.
 */
final class RereadingSslContext extends SslContext {
    private final TlsOptions files;
    private volatile SslContext context;

    /** Guarded by this. */
    private boolean used;

    private RereadingSslContext(TlsOptions files) throws IOException {
        this.files = files;
        this.context = files.context();
    }

    /** Reads the files for the first connection, and fails like {@link TlsOptions#context}. */
    static SslContext of(TlsOptions files) throws IOException {
        return new RereadingSslContext(files);
    }

    private synchronized SslContext forNewConnection() {
        try {
            if (used) context = files.context();
            used = true;
            return context;
        } catch (IOException | TlsOptions.KeyMismatchException beingReplaced) {
            return context;
        }
    }

    @Override
    public boolean isClient() {
        return true;
    }

    @Override
    public SSLEngine newEngine(ByteBufAllocator allocator) {
        return forNewConnection().newEngine(allocator);
    }

    @Override
    public SSLEngine newEngine(ByteBufAllocator allocator, String host, int port) {
        return forNewConnection().newEngine(allocator, host, port);
    }

    @Override
    public List<String> cipherSuites() {
        return context.cipherSuites();
    }

    @Override
    public SSLSessionContext sessionContext() {
        return context.sessionContext();
    }

    @Override
    @SuppressWarnings("deprecation") // abstract in SslContext
    public io.netty.handler.ssl.ApplicationProtocolNegotiator applicationProtocolNegotiator() {
        return context.applicationProtocolNegotiator();
    }
}

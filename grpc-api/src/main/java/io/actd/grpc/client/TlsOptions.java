package io.actd.grpc.client;

import io.actd.protocol.ExtensionApi;
import io.actd.protocol.Pem;
import io.actd.protocol.ServerNames;
import io.actd.protocol.TlsErrors;
import io.actd.protocol.TlsException;
import io.actd.protocol.x509.CaTrustManager;
import io.grpc.netty.GrpcSslContexts;
import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.DelegatingSslContext;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import org.jspecify.annotations.Nullable;

/**
 * The CAs that a client trusts, and its certificate, as PEM files.
 *
 * @param caFile null for the JDK's trust store
 * @param certificate null for none; requires {@code key}
 * @param skipVerify whether to skip verification of servers
 */
@ExtensionApi
public record TlsOptions(
        @Nullable Path caFile,
        @Nullable Path certificate,
        @Nullable Path key,
        boolean skipVerify) {
    /** Thrown if the private key is not that of the certificate. */
    public static final class KeyMismatchException extends IllegalArgumentException {
        KeyMismatchException(Path key, Path certificate) {
            super(TlsErrors.keyMismatch(key, certificate));
        }
    }

    /** Sends the name of the server. */
    private static final class ServerNameContext extends DelegatingSslContext {
        private ServerNameContext(SslContext context) {
            super(context);
        }

        @Override
        protected void initEngine(SSLEngine engine) {
            ServerNames.indicate(engine);
        }
    }

    /**
     * Reads the files. It uses the JDK's TLS, because BoringSSL supports fewer types of keys.
     *
     * @throws IOException if a file is missing or malformed
     * @throws KeyMismatchException if the key does not belong to the certificate
     */
    public SslContext context() throws IOException {
        return new ServerNameContext(
                GrpcSslContexts.configure(builder(), SslProvider.JDK).build());
    }

    /** Like {@link #context}, for the JDK's clients of HTTP/1.1. */
    public SSLContext jdkContext() throws IOException {
        return ((JdkSslContext) builder().build()).context();
    }

    /** Like {@link #context}, for one connection of {@link Sockets}. The engine sends and verifies the host's name. */
    SSLEngine engine(String host, int port, Sockets.Protocol protocol) throws IOException {
        var context = protocol == Sockets.Protocol.HTTP_2
                ? context()
                : new ServerNameContext(builder().build());
        var engine = context.newEngine(ByteBufAllocator.DEFAULT, host, port);
        var parameters = engine.getSSLParameters();
        parameters.setEndpointIdentificationAlgorithm("HTTPS");
        engine.setSSLParameters(parameters);
        return engine;
    }

    private SslContextBuilder builder() throws IOException {
        var builder = SslContextBuilder.forClient()
                .sslProvider(SslProvider.JDK)
                .sessionTimeout(CaTrustManager.CLIENT_SESSION_SECONDS);
        try {
            if (skipVerify) builder.trustManager(TrustingManager.INSTANCE);
            else builder.trustManager(new CaTrustManager(caFile == null ? List.of() : Pem.certificates(caFile)));
            if (certificate != null && key != null) {
                var chain = Pem.certificates(certificate);
                var own = Pem.privateKey(key);
                if (!Pem.isMatchingPair(own, chain.getFirst().getPublicKey())) {
                    throw new KeyMismatchException(key, certificate);
                }
                builder.keyManager(own, chain);
            }
        } catch (TlsException e) {
            throw new IOException("cannot load certificates: " + e.getMessage(), e);
        }
        return builder;
    }
}

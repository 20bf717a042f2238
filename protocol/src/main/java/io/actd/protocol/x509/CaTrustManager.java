package io.actd.protocol.x509;

import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;

/**
 * Accepts the certificates that etcd accepts. The JDK's own trust manager differs in both directions: it ignores the
 * dates and limits of a trusted certificate, takes SHA-1 and a common name for a host name, and refuses a leaf for its
 * key usage.
 *
 * <p>No TLS implementation asks a trust manager about a resumed session. The owner of a context must therefore either
 * replace it once {@link #hasAcceptedChainExpired}, or keep sessions only for {@link #CLIENT_SESSION_SECONDS}.
 * Thread-safe.
 */
public class CaTrustManager extends X509ExtendedTrustManager {
    /** The session timeout of a client that is not to resume sessions, as etcd's do not. Zero would mean no limit. */
    public static final int CLIENT_SESSION_SECONDS = 1;

    private final List<X509Certificate> trusted;
    private final ChainSearch.Pool pool;

    /** Null unless the JVM's CAs are trusted. It knows which of those public CAs may no longer sign for servers. */
    private final @Nullable X509TrustManager jvm;

    /** When the first of the accepted chains expires, in milliseconds since the epoch. */
    private final AtomicLong firstExpiryMillis = new AtomicLong(Long.MAX_VALUE);

    /**
     * Creates a trust manager that accepts these certificates, and those which they have issued.
     *
     * @param trusted root CAs, intermediate CAs or leaves; if empty, the JVM's trust store is read
     */
    public CaTrustManager(List<X509Certificate> trusted) {
        this.jvm = trusted.isEmpty() ? jvmTrustManager() : null;
        this.trusted = jvm == null ? List.copyOf(trusted) : List.of(jvm.getAcceptedIssuers());
        this.pool = new ChainSearch.Pool(this.trusted);
    }

    private static X509TrustManager jvmTrustManager() {
        try {
            var factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
            factory.init((KeyStore) null);
            return (X509TrustManager) factory.getTrustManagers()[0];
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("cannot read the JVM's trust store: " + e.getMessage(), e);
        }
    }

    /** Returns whether a certificate of a chain that was accepted, the trusted one included, has expired since. */
    public boolean hasAcceptedChainExpired() {
        return System.currentTimeMillis() > firstExpiryMillis.get();
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String keyType, SSLEngine engine)
            throws CertificateException {
        verify(chain, ChainValidator.Purpose.CLIENT);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String keyType, Socket socket) throws CertificateException {
        throw new CertificateException("a server needs an SSLEngine");
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String keyType) throws CertificateException {
        throw new CertificateException("a server needs an SSLEngine");
    }

    /** Verifies the chain, and also the host if the engine has an endpoint identification algorithm. */
    @Override
    public void checkServerTrusted(X509Certificate[] chain, String keyType, SSLEngine engine)
            throws CertificateException {
        verifyServer(chain, keyType);
        var identification = engine.getSSLParameters().getEndpointIdentificationAlgorithm();
        if (identification != null && !identification.isEmpty()) verifyHost(chain[0], engine.getPeerHost());
    }

    /** Verifies the chain and the host. HTTP libraries that compare the host themselves would take a common name. */
    @Override
    public void checkServerTrusted(X509Certificate[] chain, String keyType, Socket socket) throws CertificateException {
        verifyServer(chain, keyType);
        verifyHost(chain[0], ((SSLSocket) socket).getHandshakeSession().getPeerHost());
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String keyType) throws CertificateException {
        throw new CertificateException("the host cannot be verified without a connection");
    }

    /**
     * Verifies a server's chain, but not its host.
     *
     * @throws CertificateException if it has no valid chain to a trusted certificate
     */
    protected final void verifyServer(X509Certificate[] chain, String keyType) throws CertificateException {
        verify(chain, ChainValidator.Purpose.SERVER);
        if (jvm != null) jvm.checkServerTrusted(chain, keyType);
    }

    private void verify(X509Certificate[] presented, ChainValidator.Purpose purpose) throws CertificateException {
        if (presented.length == 0) throw new CertificateException("x509: no certificate was presented");
        for (var certificate : new ChainSearch(pool, List.of(presented), purpose, Instant.now()).find()) {
            firstExpiryMillis.accumulateAndGet(certificate.getNotAfter().getTime(), Math::min);
        }
    }

    /**
     * Returns whether a chain leads to a trusted certificate, and is valid at a time.
     *
     * @param presented the leaf, and then other certificates in any order
     * @param ofServer whether a server has presented it, and not a client
     */
    protected final boolean isTrustedAt(Instant time, X509Certificate[] presented, boolean ofServer) {
        var purpose = ofServer ? ChainValidator.Purpose.SERVER : ChainValidator.Purpose.CLIENT;
        try {
            new ChainSearch(pool, List.of(presented), purpose, time).find();
            return true;
        } catch (CertificateException e) {
            return false;
        }
    }

    private static void verifyHost(X509Certificate leaf, @Nullable String host) throws CertificateException {
        var names = CertificateNames.of(leaf);
        if (host != null && names.matches(host)) return;
        var reason = names.isEmpty()
                ? "it has no subject alternative names, and its common name does not count"
                : "its subject alternative names are " + names;
        throw ChainValidator.invalid(leaf, "is not valid for " + host + ": " + reason);
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return trusted.toArray(X509Certificate[]::new);
    }
}

package io.actd.node.tls;

import io.actd.grpc.auth.CommonName;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateException;
import java.security.cert.X509CRL;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A trust manager that checks the CA, then revocation, then the allowed names. */
final class CertificateVerifier extends X509ExtendedTrustManager {
    private static final Logger log = LoggerFactory.getLogger(CertificateVerifier.class);
    private static final long WARN_INTERVAL_NANOS = Duration.ofSeconds(1).toNanos();

    private final AtomicLong warnedNanos = new AtomicLong(System.nanoTime() - WARN_INTERVAL_NANOS);
    private final X509ExtendedTrustManager delegate;
    private final TlsSettings settings;
    private final @Nullable X509CRL revoked;

    private CertificateVerifier(X509ExtendedTrustManager delegate, TlsSettings settings, @Nullable X509CRL revoked) {
        this.delegate = delegate;
        this.settings = settings;
        this.revoked = revoked;
    }

    static CertificateVerifier of(TlsSettings settings, List<X509Certificate> trustedCa, @Nullable X509CRL revoked)
            throws GeneralSecurityException {
        var factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        factory.init(trustedCa.isEmpty() ? null : store(trustedCa));
        for (var manager : factory.getTrustManagers()) {
            if (manager instanceof X509ExtendedTrustManager delegate) {
                return new CertificateVerifier(delegate, settings, revoked);
            }
        }
        throw new GeneralSecurityException("the JVM has no X.509 trust manager");
    }

    private static KeyStore store(List<X509Certificate> certificates) throws GeneralSecurityException {
        try {
            var store = KeyStore.getInstance("PKCS12");
            store.load(null, null);
            for (var certificate : certificates) {
                store.setCertificateEntry("ca-" + store.size(), certificate);
            }
            return store;
        } catch (java.io.IOException e) {
            throw new GeneralSecurityException("cannot create an empty key store", e);
        }
    }

    private void checkRevocation(X509Certificate[] chain) throws CertificateException {
        if (revoked != null) {
            for (var certificate : chain) {
                if (revoked.getRevokedCertificate(certificate.getSerialNumber()) != null) {
                    throw new CertificateException("certificate serial "
                            + certificate.getSerialNumber().toString(16) + " revoked");
                }
            }
        }
    }

    /** Spec OP-114. */
    private void checkNames(X509Certificate certificate) throws CertificateException {
        var commonNames = settings.trust().allowedCommonNames();
        var hostnames = settings.trust().allowedHostnames();
        if (commonNames.isEmpty() && hostnames.isEmpty()) return;
        var names = CertificateNames.of(certificate);
        boolean allowed =
                hostnames.stream().anyMatch(names::matches) || commonNames.contains(CommonName.of(certificate));
        if (!allowed) throw new CertificateException("client certificate authentication failed");
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String keyType, SSLEngine engine)
            throws CertificateException {
        try {
            delegate.checkClientTrusted(chain, keyType, engine);
            checkRevocation(chain);
            checkNames(chain[0]);
        } catch (CertificateException e) {
            warn(chain, e);
            throw e;
        }
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String keyType, SSLEngine engine)
            throws CertificateException {
        if (settings.selfSigned()) return; // encryption only (spec OP-116)
        try {
            delegate.checkServerTrusted(chain, keyType, engine);
            checkRevocation(chain);
        } catch (CertificateException e) {
            warn(chain, e);
            throw e;
        }
    }

    /** Logs at most once a second, so that an attacker cannot flood the log. */
    private void warn(X509Certificate[] chain, CertificateException error) {
        long now = System.nanoTime();
        long before = warnedNanos.get();
        if (now - before < WARN_INTERVAL_NANOS || !warnedNanos.compareAndSet(before, now)) return;
        log.atWarn()
                .addKeyValue("subject", chain[0].getSubjectX500Principal())
                .addKeyValue("serial", chain[0].getSerialNumber().toString(16))
                .addKeyValue("error", error.getMessage())
                .log("rejected connection: remote certificate is not accepted");
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return delegate.getAcceptedIssuers();
    }

    // Netty and Pekko use only the SSLEngine overloads.

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String keyType, Socket socket) throws CertificateException {
        throw new CertificateException("SSLSocket is not supported");
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String keyType, Socket socket) throws CertificateException {
        throw new CertificateException("SSLSocket is not supported");
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String keyType) throws CertificateException {
        throw new CertificateException("an SSLEngine is required");
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String keyType) throws CertificateException {
        throw new CertificateException("an SSLEngine is required");
    }
}

package io.actd.node.tls;

import com.google.common.util.concurrent.RateLimiter;
import io.actd.grpc.auth.CommonName;
import io.actd.protocol.x509.CaTrustManager;
import io.actd.protocol.x509.CertificateNames;
import java.security.cert.CertificateException;
import java.security.cert.X509CRL;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import javax.net.ssl.SSLEngine;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A trust manager that checks the CA, then revocation, then the allowed names. */
final class CertificateVerifier extends CaTrustManager {
    private static final Logger log = LoggerFactory.getLogger(CertificateVerifier.class);

    private final RateLimiter warnings = RateLimiter.create(1);
    private final TlsSettings settings;
    private final Set<X509Certificate> authorities;
    private final List<X509CRL> revoked;

    CertificateVerifier(TlsSettings settings, List<X509Certificate> trustedCa, List<X509CRL> revoked) {
        super(trustedCa);
        this.settings = settings;
        this.authorities = Set.copyOf(trustedCa);
        this.revoked = revoked;
    }

    /** Returns the certificates of the CA file; empty without one. */
    Set<X509Certificate> authorities() {
        return authorities;
    }

    /**
     * Returns whether the CA file still covers the chain of an established connection. The chain may have expired since
     * the handshake, because a connection outlives a certificate that lasts minutes.
     *
     * @param ofServer whether this member has opened the connection
     */
    boolean stillTrusts(X509Certificate[] chain, boolean ofServer, Instant handshake) {
        if (authorities.isEmpty() || (ofServer && settings.selfSigned())) return true;
        // A CA that was renewed with the same key may be valid only since after the handshake.
        return isTrustedAt(handshake, chain, ofServer) || isTrustedAt(Instant.now(), chain, ofServer);
    }

    void checkRevocation(X509Certificate[] chain) throws CertificateException {
        for (var certificate : chain) {
            if (revoked.stream().anyMatch(list -> list.getRevokedCertificate(certificate.getSerialNumber()) != null)) {
                throw new CertificateException(
                        "certificate serial " + certificate.getSerialNumber().toString(16) + " revoked");
            }
        }
    }

    /** Requires one of the allowed common names, host names or URIs, if any are configured (spec OP-114). */
    private void checkNames(X509Certificate certificate) throws CertificateException {
        var commonNames = settings.trust().allowedCommonNames();
        var hostnames = settings.trust().allowedHostnames();
        var uris = settings.trust().allowedUris();
        if (commonNames.isEmpty() && hostnames.isEmpty() && uris.isEmpty()) return;
        var names = CertificateNames.of(certificate);
        boolean allowed = uris.matches(certificate)
                || hostnames.stream().anyMatch(names::matches)
                || commonNames.contains(CommonName.of(certificate));
        if (allowed) return;
        throw new CertificateException(
                uris.isEmpty()
                        ? "client certificate authentication failed"
                        : "the certificate must have exactly one URI name, and that must be among " + uris.patterns());
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String keyType, SSLEngine engine)
            throws CertificateException {
        try {
            super.checkClientTrusted(chain, keyType, engine);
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
            if (settings.trust().allowedUris().isEmpty()) super.checkServerTrusted(chain, keyType, engine);
            else checkServerByUri(chain, keyType, engine);
            checkRevocation(chain);
        } catch (CertificateException e) {
            warn(chain, e);
            throw e;
        }
    }

    /**
     * Verifies a server for which an allowed URI takes the place of the host name. A CA for workloads signs for all of
     * them, so a host name alone is not enough.
     */
    private void checkServerByUri(X509Certificate[] chain, String keyType, SSLEngine engine)
            throws CertificateException {
        verifyServer(chain, keyType);
        checkNames(chain[0]);
        if (!settings.trust().allowedUris().matches(chain[0])) super.checkServerTrusted(chain, keyType, engine);
    }

    /** Logs at most once a second on average, so that an attacker cannot flood the log. */
    private void warn(X509Certificate[] chain, CertificateException error) {
        if (!warnings.tryAcquire()) return;
        log.atWarn()
                .addKeyValue("subject", chain[0].getSubjectX500Principal())
                .addKeyValue("uris", CertificateNames.of(chain[0]).uris())
                .addKeyValue("serial", chain[0].getSerialNumber().toString(16))
                .addKeyValue("error", error.getMessage())
                .log("rejected connection: remote certificate is not accepted");
    }
}

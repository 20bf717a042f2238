package io.actd.node.tls;

import com.google.common.util.concurrent.RateLimiter;
import io.actd.grpc.auth.CommonName;
import io.actd.protocol.x509.CaTrustManager;
import io.actd.protocol.x509.CertificateNames;
import java.security.cert.CertificateException;
import java.security.cert.X509CRL;
import java.security.cert.X509Certificate;
import java.util.List;
import javax.net.ssl.SSLEngine;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A trust manager that checks the CA, then revocation, then the allowed names. */
final class CertificateVerifier extends CaTrustManager {
    private static final Logger log = LoggerFactory.getLogger(CertificateVerifier.class);

    private final RateLimiter warnings = RateLimiter.create(1);
    private final TlsSettings settings;
    private final List<X509CRL> revoked;

    CertificateVerifier(TlsSettings settings, List<X509Certificate> trustedCa, List<X509CRL> revoked) {
        super(trustedCa);
        this.settings = settings;
        this.revoked = revoked;
    }

    void checkRevocation(X509Certificate[] chain) throws CertificateException {
        for (var certificate : chain) {
            if (revoked.stream().anyMatch(list -> list.getRevokedCertificate(certificate.getSerialNumber()) != null)) {
                throw new CertificateException(
                        "certificate serial " + certificate.getSerialNumber().toString(16) + " revoked");
            }
        }
    }

    /** Requires one of the allowed common names or host names, if any are configured (spec OP-114). */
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
            super.checkServerTrusted(chain, keyType, engine);
            checkRevocation(chain);
        } catch (CertificateException e) {
            warn(chain, e);
            throw e;
        }
    }

    /** Logs at most once a second on average, so that an attacker cannot flood the log. */
    private void warn(X509Certificate[] chain, CertificateException error) {
        if (!warnings.tryAcquire()) return;
        log.atWarn()
                .addKeyValue("subject", chain[0].getSubjectX500Principal())
                .addKeyValue("serial", chain[0].getSerialNumber().toString(16))
                .addKeyValue("error", error.getMessage())
                .log("rejected connection: remote certificate is not accepted");
    }
}

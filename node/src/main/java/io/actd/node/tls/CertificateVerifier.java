package io.actd.node.tls;

import com.google.common.util.concurrent.RateLimiter;
import io.actd.grpc.auth.CommonName;
import io.actd.protocol.CaTrustManager;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.X509CRL;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.SSLEngine;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A trust manager that checks the CA, then revocation, then the allowed names. */
final class CertificateVerifier extends CaTrustManager {
    private static final Logger log = LoggerFactory.getLogger(CertificateVerifier.class);

    /** The JDK's default limit for a chain. It bounds the signatures that a stranger can have verified. */
    private static final int MAX_PATH_CANDIDATES = 10;

    private interface PathCheck {
        void check(X509Certificate[] path) throws CertificateException;
    }

    private final RateLimiter warnings = RateLimiter.create(1);
    private final TlsSettings settings;
    private final @Nullable X509CRL revoked;

    CertificateVerifier(TlsSettings settings, List<X509Certificate> trustedCa, @Nullable X509CRL revoked) {
        super(trustedCa);
        this.settings = settings;
        this.revoked = revoked;
    }

    /**
     * Verifies that a chain leads to a trusted CA. The JDK searches for a path only if the names show that the chain is
     * out of order. It rejects a chain with another CA of the same name, such as the root from before a rotation, so
     * that chain is checked again without the unrelated certificates.
     */
    private static void checkPath(X509Certificate[] chain, PathCheck trust) throws CertificateException {
        try {
            trust.check(chain);
        } catch (CertificateException e) {
            var path = signedPath(chain);
            if (Arrays.equals(path, chain)) throw e;
            trust.check(path);
        }
    }

    /** Returns the leaf, the certificate that signed it, and so on. */
    private static X509Certificate[] signedPath(X509Certificate[] chain) {
        var path = new ArrayList<X509Certificate>();
        var next = Optional.of(chain[0]);
        while (next.isPresent()) {
            path.add(next.get());
            next = Arrays.stream(chain)
                    .limit(MAX_PATH_CANDIDATES)
                    .filter(issuer -> !path.contains(issuer) && isSignedBy(path.getLast(), issuer))
                    .findFirst();
        }
        return path.toArray(X509Certificate[]::new);
    }

    private static boolean isSignedBy(X509Certificate certificate, X509Certificate issuer) {
        if (!certificate.getIssuerX500Principal().equals(issuer.getSubjectX500Principal())) return false;
        try {
            certificate.verify(issuer.getPublicKey());
            return true;
        } catch (GeneralSecurityException e) {
            return false;
        }
    }

    private void checkRevocation(X509Certificate[] chain) throws CertificateException {
        if (revoked == null) return;
        for (var certificate : chain) {
            if (revoked.getRevokedCertificate(certificate.getSerialNumber()) != null) {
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
            checkPath(chain, path -> super.checkClientTrusted(path, keyType, engine));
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
            checkPath(chain, path -> super.checkServerTrusted(path, keyType, engine));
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

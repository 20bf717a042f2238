package io.actd.protocol.x509;

import java.security.GeneralSecurityException;
import java.security.cert.CertPathValidator;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateFactory;
import java.security.cert.CertificateNotYetValidException;
import java.security.cert.PKIXCertPathChecker;
import java.security.cert.PKIXParameters;
import java.security.cert.TrustAnchor;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Collection;
import java.util.Date;
import java.util.List;
import java.util.Objects;
import java.util.Set;

/**
 * Validates one chain. The JDK's {@link CertPathValidator} does that by RFC 5280 §6, which takes only a name and a key
 * from the trusted certificate. This class adds what Go checks beyond it: the limits of that certificate, and the
 * extended key usage of all.
 */
final class ChainValidator {
    /** What the leaf is presented for. */
    enum Purpose {
        SERVER("serverAuth", "1.3.6.1.5.5.7.3.1"),
        CLIENT("clientAuth", "1.3.6.1.5.5.7.3.2");

        private final String label;
        private final String oid;

        Purpose(String label, String oid) {
            this.label = label;
            this.oid = oid;
        }
    }

    private static final int KEY_CERT_SIGN = 5;
    private static final String KEY_USAGE = "2.5.29.15";
    private static final String EXTENDED_KEY_USAGE = "2.5.29.37";
    private static final String ANY_EXTENDED_KEY_USAGE = "2.5.29.37.0";
    private static final String POLICY_CONSTRAINTS = "2.5.29.36";

    /** The extensions that may be critical. */
    private static final Set<String> KNOWN_EXTENSIONS = Set.of(
            KEY_USAGE,
            EXTENDED_KEY_USAGE,
            POLICY_CONSTRAINTS,
            NameConstraints.OID,
            CertificateNames.OID,
            "2.5.29.19", // basic constraints
            "2.5.29.31", // CRL distribution points
            "2.5.29.32", // certificate policies
            "2.5.29.33", // policy mappings
            "2.5.29.54"); // inhibit anyPolicy

    private ChainValidator() {}

    /**
     * Validates a chain as of a time.
     *
     * @param chain the leaf, its issuer, and so on up to the trusted certificate
     * @throws CertificateException if it is invalid; the message names the certificate at fault
     */
    static void validate(List<X509Certificate> chain, Purpose purpose, Instant time) throws CertificateException {
        for (int i = 0; i < chain.size(); i++) {
            var certificate = chain.get(i);
            checkDates(certificate, time);
            checkForm(certificate);
            checkPurpose(certificate, purpose);
            if (i > 0) checkIssuer(certificate, i - 1, i == chain.size() - 1);
            if (hasNameConstraints(certificate)) NameConstraints.check(certificate, chain.subList(0, i));
        }
        validateInParts(chain, time);
    }

    static CertificateException invalid(X509Certificate certificate, String fault) {
        return new CertificateException(describe(certificate, fault));
    }

    /** A stranger chooses the names, so control characters must not reach a terminal or a log. */
    private static String describe(X509Certificate certificate, String fault) {
        var text = "x509: the certificate of \"" + certificate.getSubjectX500Principal() + "\" " + fault;
        return text.replaceAll("\\p{Cc}", "?");
    }

    private static void checkDates(X509Certificate certificate, Instant time) throws CertificateException {
        if (time.isAfter(certificate.getNotAfter().toInstant())) {
            throw new CertificateExpiredException(describe(
                    certificate, "has expired at " + certificate.getNotAfter().toInstant()));
        }
        if (time.isBefore(certificate.getNotBefore().toInstant())) {
            throw new CertificateNotYetValidException(describe(
                    certificate,
                    "is not valid before " + certificate.getNotBefore().toInstant()));
        }
    }

    private static void checkForm(X509Certificate certificate) throws CertificateException {
        if (certificate.getSerialNumber().signum() < 0) throw invalid(certificate, "has a negative serial number");
        for (var oid : Objects.requireNonNullElse(certificate.getCriticalExtensionOIDs(), Set.<String>of())) {
            if (!KNOWN_EXTENSIONS.contains(oid)) {
                throw invalid(certificate, "has the unknown critical extension " + oid);
            }
        }
    }

    private static void checkPurpose(X509Certificate certificate, Purpose purpose) throws CertificateException {
        if (certificate.getExtensionValue(EXTENDED_KEY_USAGE) == null) return;
        var usages = certificate.getExtendedKeyUsage(); // null if it is malformed
        if (usages == null
                || !(usages.isEmpty() || usages.contains(purpose.oid) || usages.contains(ANY_EXTENDED_KEY_USAGE))) {
            throw invalid(certificate, "has an extended key usage without " + purpose.label);
        }
    }

    /** @param intermediates the number of certificates between this one and the leaf */
    private static void checkIssuer(X509Certificate issuer, int intermediates, boolean trusted)
            throws CertificateException {
        if (trusted && issuer.getVersion() < 3) return; // it cannot have extensions
        int pathLength = issuer.getBasicConstraints();
        if (pathLength < 0) throw invalid(issuer, "is not that of a CA: its basic constraints lack CA:TRUE");
        if (intermediates > pathLength) throw invalid(issuer, "allows only " + pathLength + " intermediate CAs");
        var usage = issuer.getKeyUsage();
        if (issuer.getExtensionValue(KEY_USAGE) != null && (usage == null || !usage[KEY_CERT_SIGN])) {
            throw invalid(issuer, "has a key usage without keyCertSign");
        }
    }

    private static boolean hasNameConstraints(X509Certificate certificate) {
        return certificate.getExtensionValue(NameConstraints.OID) != null;
    }

    /**
     * Runs the JDK's validator, but hides name constraints from it, because it would apply them to common names. A CA
     * that has some is the leaf of one part of the chain, and the trust anchor of the next. A chain with policy
     * constraints stays whole, since those span it.
     */
    private static void validateInParts(List<X509Certificate> chain, Instant time) throws CertificateException {
        int root = chain.size() - 1;
        boolean whole =
                chain.subList(0, root).stream().anyMatch(each -> each.getExtensionValue(POLICY_CONSTRAINTS) != null);
        int start = 0;
        for (int end = 1; end <= root; end++) {
            if (end < root && (whole || !hasNameConstraints(chain.get(end)))) continue;
            validatePath(chain.subList(start, end), chain.get(end), time);
            start = end;
        }
    }

    /** The JDK remembers the last key that a certificate was verified with, so no signature is computed twice. */
    private static void validatePath(List<X509Certificate> path, X509Certificate anchor, Instant time)
            throws CertificateException {
        try {
            var parameters = new PKIXParameters(
                    Set.of(new TrustAnchor(anchor.getSubjectX500Principal(), anchor.getPublicKey(), null)));
            parameters.setDate(Date.from(time));
            parameters.setRevocationEnabled(false);
            parameters.setPolicyQualifiersRejected(false);
            parameters.addCertPathChecker(new KnownExtensions());
            CertPathValidator.getInstance("PKIX")
                    .validate(CertificateFactory.getInstance("X.509").generateCertPath(path), parameters);
        } catch (GeneralSecurityException e) {
            throw new CertificateException(describe(path.get(0), "has an invalid chain: " + e.getMessage()), e);
        }
    }

    /** Keeps the JDK from refusing a critical extension that only Go knows. */
    private static final class KnownExtensions extends PKIXCertPathChecker {
        @Override
        public void init(boolean forward) {}

        @Override
        public boolean isForwardCheckingSupported() {
            return true;
        }

        @Override
        public Set<String> getSupportedExtensions() {
            return KNOWN_EXTENSIONS;
        }

        @Override
        public void check(Certificate certificate, Collection<String> unresolved) {
            unresolved.removeAll(KNOWN_EXTENSIONS);
        }
    }
}

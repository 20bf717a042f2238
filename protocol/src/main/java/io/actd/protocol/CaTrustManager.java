package io.actd.protocol;

import java.io.IOException;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertPathBuilder;
import java.security.cert.CertStore;
import java.security.cert.CertificateException;
import java.security.cert.CollectionCertStoreParameters;
import java.security.cert.PKIXBuilderParameters;
import java.security.cert.TrustAnchor;
import java.security.cert.X509CertSelector;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;

/**
 * Verifies certificates with the JDK's trust manager, but ignores two extensions of the leaf, as Go and therefore etcd
 * do: its key usage and its Netscape certificate type. The chain, the dates, the extended key usage and the host name
 * are always verified. Supports only {@link SSLEngine}s. Thread-safe.
 */
public class CaTrustManager extends X509ExtendedTrustManager {
    private static final int DIGITAL_SIGNATURE = 0;
    private static final int KEY_CERT_SIGN = 5;
    private static final String NETSCAPE_CERT_TYPE = "2.16.840.1.113730.1.1";
    private static final String SERVER_AUTH = "1.3.6.1.5.5.7.3.1";
    private static final String CLIENT_AUTH = "1.3.6.1.5.5.7.3.2";
    private static final String ANY_USAGE = "2.5.29.37.0";

    private interface Check {
        void run(X509ExtendedTrustManager trust) throws CertificateException;
    }

    private final X509ExtendedTrustManager jdk;
    private final Set<TrustAnchor> anchors;

    /**
     * Creates a trust manager that accepts the certificates which these CAs have issued.
     *
     * @param trusted the CAs; if empty, those of the JDK are trusted, and no extension is ignored
     */
    public CaTrustManager(List<X509Certificate> trusted) {
        this.jdk = jdkTrusting(trusted);
        this.anchors = trusted.stream()
                .filter(ca -> ca.getVersion() < 3 || (ca.getBasicConstraints() >= 0 && allows(ca, KEY_CERT_SIGN)))
                .map(ca -> new TrustAnchor(ca, null))
                .collect(Collectors.toSet());
    }

    private static X509ExtendedTrustManager jdkTrusting(List<X509Certificate> trusted) {
        try {
            var store = KeyStore.getInstance("PKCS12");
            store.load(null, null);
            for (var certificate : trusted) store.setCertificateEntry("ca-" + store.size(), certificate);
            var factory = TrustManagerFactory.getInstance("PKIX");
            factory.init(trusted.isEmpty() ? null : store);
            return (X509ExtendedTrustManager) factory.getTrustManagers()[0];
        } catch (GeneralSecurityException | IOException e) {
            throw new IllegalStateException("the JVM has no X.509 trust manager", e);
        }
    }

    /** Returns whether the certificate has no key usage, or one that includes digital signatures. */
    public static boolean allowsSignatures(X509Certificate certificate) {
        return allows(certificate, DIGITAL_SIGNATURE);
    }

    private static boolean allows(X509Certificate certificate, int keyUsage) {
        var bits = certificate.getKeyUsage();
        return bits == null || bits[keyUsage];
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String keyType, SSLEngine engine)
            throws CertificateException {
        verify(chain, CLIENT_AUTH, trust -> trust.checkClientTrusted(chain, keyType, engine));
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String keyType, SSLEngine engine)
            throws CertificateException {
        verify(chain, SERVER_AUTH, trust -> trust.checkServerTrusted(chain, keyType, engine));
    }

    /**
     * Verifies a chain without regard to the leaf's key usage and Netscape certificate type. The JDK has no option to
     * ignore the two extensions. If it rejects a leaf that has one, its checks are made one by one.
     */
    private void verify(X509Certificate[] chain, String purpose, Check check) throws CertificateException {
        try {
            check.run(jdk);
        } catch (CertificateException rejected) {
            var leaf = chain[0];
            boolean restricted = !allowsSignatures(leaf) || leaf.getExtensionValue(NETSCAPE_CERT_TYPE) != null;
            if (!restricted || anchors.isEmpty()) throw rejected;
            verifyPath(chain);
            var purposes = leaf.getExtendedKeyUsage();
            if (purposes != null && !purposes.contains(purpose) && !purposes.contains(ANY_USAGE)) {
                throw new CertificateException("Extended key usage does not permit use for TLS "
                        + (purpose.equals(SERVER_AUTH) ? "server" : "client") + " authentication");
            }
            check.run(jdkTrusting(List.of(leaf))); // of a leaf that it trusts, the JDK checks only the host name
        }
    }

    /** Validates a path from the leaf to a CA (RFC 5280 §6), including signatures, dates and constraints. */
    private void verifyPath(X509Certificate[] chain) throws CertificateException {
        try {
            var leaf = new X509CertSelector();
            leaf.setCertificate(chain[0]);
            var parameters = new PKIXBuilderParameters(anchors, leaf);
            parameters.setRevocationEnabled(false);
            parameters.addCertStore(
                    CertStore.getInstance("Collection", new CollectionCertStoreParameters(List.of(chain))));
            chain[0].checkValidity(); // the builder would only report that it found no path
            CertPathBuilder.getInstance("PKIX").build(parameters);
        } catch (GeneralSecurityException e) {
            throw new CertificateException("PKIX path building failed: " + e, e);
        }
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return jdk.getAcceptedIssuers();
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

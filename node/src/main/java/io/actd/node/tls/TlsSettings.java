package io.actd.node.tls;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * The TLS settings of either client or peer connections.
 *
 * @param certificate this member's certificate and key; empty for none or a self-signed one
 * @param outgoing the certificate for outgoing connections; if empty, {@code certificate}
 * @param selfSigned whether to generate a certificate, and skip verification of servers (spec OP-116)
 */
public record TlsSettings(
        Optional<KeyFiles> certificate,
        Optional<KeyFiles> outgoing,
        Trust trust,
        boolean selfSigned,
        Protocol protocol) {
    /**
     * Which certificates of the remote side are accepted.
     *
     * @param trustedCa the CA certificates; empty for the JVM's trust store
     * @param requireClientCert whether the connecting side must present a certificate (spec OP-110)
     * @param crl the revocation list, DER (spec OP-115)
     * @param allowedCommonNames empty for any (spec OP-114)
     * @param allowedHostnames empty for any (spec OP-114)
     * @param allowedUris empty for any. A certificate needs a name from only one of the three lists
     */
    public record Trust(
            Optional<Path> trustedCa,
            boolean requireClientCert,
            Optional<Path> crl,
            List<String> allowedCommonNames,
            List<String> allowedHostnames,
            AllowedUris allowedUris) {
        /** Creates the settings that etcd has, which know no URI names. */
        public Trust(
                Optional<Path> trustedCa,
                boolean requireClientCert,
                Optional<Path> crl,
                List<String> allowedCommonNames,
                List<String> allowedHostnames) {
            this(trustedCa, requireClientCert, crl, allowedCommonNames, allowedHostnames, AllowedUris.NONE);
        }
    }

    /** Two PEM files: a certificate with its chain, and its private key. */
    public record KeyFiles(Path certificate, Path key) {}

    /**
     * The enabled protocol versions and cipher suites.
     *
     * @param versions Java names, e.g. {@code TLSv1.3}
     * @param cipherSuites Java names of TLS 1.2 suites; empty for the defaults
     * @param provider applies to client ports; peers always use the JDK
     */
    public record Protocol(List<String> versions, List<String> cipherSuites, Provider provider) {}

    /**
     * The implementation of TLS. The JDK's is used wherever BoringSSL lacks the platform, a configured key or a cipher
     * suite.
     */
    public enum Provider {
        /** BoringSSL, unless client certificates are required. */
        AUTO,
        /** Faster, but rejects client certificates with Ed25519 keys, and with P-521 keys in TLS 1.3. */
        BORINGSSL,
        JDK
    }

    public TlsSettings with(KeyFiles own) {
        return new TlsSettings(Optional.of(own), outgoing, trust, selfSigned, protocol);
    }
}

package io.actd.node.tls;

import java.security.NoSuchAlgorithmException;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import javax.net.ssl.SSLContext;

/** Maps the cipher suite names that etcd accepts (spec OP-117) to Java's. */
public final class CipherSuites {
    private static final Map<String, String> OLD_NAMES = Map.of(
            "TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305", "TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256",
            "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305", "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256");
    private static final Set<String> SUPPORTED = supported();

    private CipherSuites() {}

    private static Set<String> supported() {
        try {
            return Set.of(SSLContext.getDefault().getSupportedSSLParameters().getCipherSuites());
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("the JVM does not support TLS", e);
        }
    }

    /** Returns the Java name of the suite; empty if this JVM does not support it. */
    public static Optional<String> find(String name) {
        return Optional.of(OLD_NAMES.getOrDefault(name, name)).filter(SUPPORTED::contains);
    }

    static boolean isTls13(String suite) {
        return !suite.contains("_WITH_");
    }
}

package io.actd.node.tls;

import com.google.common.base.Suppliers;
import java.security.NoSuchAlgorithmException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import javax.net.ssl.SSLContext;

/** Maps the cipher suite names that etcd accepts (spec OP-117) to Java's. */
public final class CipherSuites {
    private static final Map<String, String> OLD_NAMES = Map.of(
            "TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305", "TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256",
            "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305", "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256");

    /** Valid for etcd, but disabled or missing in some or all JDKs. */
    private static final Set<String> LEGACY = Set.of(
            "TLS_RSA_WITH_AES_128_GCM_SHA256",
            "TLS_RSA_WITH_AES_256_GCM_SHA384",
            "TLS_RSA_WITH_AES_128_CBC_SHA256",
            "TLS_RSA_WITH_AES_128_CBC_SHA",
            "TLS_RSA_WITH_AES_256_CBC_SHA",
            "TLS_RSA_WITH_3DES_EDE_CBC_SHA",
            "TLS_RSA_WITH_RC4_128_SHA",
            "TLS_ECDHE_RSA_WITH_3DES_EDE_CBC_SHA",
            "TLS_ECDHE_RSA_WITH_RC4_128_SHA",
            "TLS_ECDHE_ECDSA_WITH_RC4_128_SHA");

    /** Valid for etcd, but a security policy of the host may disable them. */
    private static final Pattern CURRENT = Pattern.compile(
            "TLS_(AES_128_GCM_SHA256|AES_256_GCM_SHA384|CHACHA20_POLY1305_SHA256)"
                    + "|TLS_ECDHE_(RSA|ECDSA)_WITH_(AES_128_(GCM_SHA256|CBC_SHA|CBC_SHA256)|AES_256_(GCM_SHA384|CBC_SHA)|CHACHA20_POLY1305(_SHA256)?)");

    /** Lazy, because the default SSL context reads the trust store. */
    private static final Supplier<Set<String>> SUPPORTED = Suppliers.memoize(CipherSuites::supported);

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
        return Optional.of(OLD_NAMES.getOrDefault(name, name)).filter(SUPPORTED.get()::contains);
    }

    /** Returns whether etcd or this JVM knows a suite of this name. */
    public static boolean isKnown(String name) {
        return LEGACY.contains(name)
                || CURRENT.matcher(name).matches()
                || SUPPORTED.get().contains(name);
    }

    /** Returns the Java names of the TLS 1.2 suites among these that this JVM supports, in the given order. */
    public static List<String> usableWithTls12(List<String> names) {
        return names.stream()
                .flatMap(name -> find(name).stream())
                .filter(suite -> !isTls13(suite))
                .distinct()
                .toList();
    }

    static boolean isTls13(String suite) {
        return !suite.contains("_WITH_");
    }
}

package io.actd.node.tls;

import io.actd.protocol.x509.CertificateNames;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.regex.Pattern;

/**
 * The URI names that a certificate may have. They are compared as text, so case matters.
 *
 * @param patterns whole URIs; one that ends with {@code /*} stands for all paths below it
 */
public record AllowedUris(List<String> patterns) {
    /** Matches no certificate. */
    public static final AllowedUris NONE = new AllowedUris(List.of());

    private static final String BELOW = "/*";

    /** A scheme and printable ASCII, with a star only as the last segment of a path. */
    private static final Pattern VALID = Pattern.compile("[a-z][a-z0-9+.-]*:[!-~&&[^*]]*[!-~&&[^*/]](/|/\\*)?");

    /** What could lead out of a path for a program that normalizes it. No SPIFFE ID has any of it. */
    private static final Pattern AMBIGUOUS = Pattern.compile("(^|/)\\.{0,2}(/|$)|[%?#]");

    /**
     * Checks the patterns.
     *
     * @throws IllegalArgumentException if one is no URI, or has a star elsewhere
     */
    public AllowedUris {
        patterns = List.copyOf(patterns);
        for (var pattern : patterns) {
            if (!VALID.matcher(pattern).matches()) {
                throw new IllegalArgumentException("\"" + pattern + "\" is neither a URI such as"
                        + " spiffe://example.org/app, nor a prefix such as spiffe://example.org/*");
            }
        }
    }

    /** Returns whether there is no pattern. */
    public boolean isEmpty() {
        return patterns.isEmpty();
    }

    /** Returns whether the certificate has exactly one URI name, and that is allowed. */
    boolean matches(X509Certificate certificate) {
        return CertificateNames.of(certificate)
                .onlyUri()
                .filter(uri -> patterns.stream().anyMatch(pattern -> matches(pattern, uri)))
                .isPresent();
    }

    private static boolean matches(String pattern, String uri) {
        if (!pattern.endsWith(BELOW)) return uri.equals(pattern);
        var prefix = pattern.substring(0, pattern.length() - 1);
        return uri.startsWith(prefix)
                && !AMBIGUOUS.matcher(uri.substring(prefix.length())).find();
    }
}

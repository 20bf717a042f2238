package io.actd.client;

import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Files in PEM format for {@code https} endpoints. Each new connection uses the newest files, so certificates can be renewed
 * while the program runs.
 *
 * @param trustedCa authorities that may sign the servers' certificates; null for those of the JDK
 * @param certificate the client's certificate with its chain; null for none
 * @param key its private key: PKCS #8, or as OpenSSL and cfssl write them for RSA and EC
 */
public record Tls(
        @Nullable Path trustedCa,
        @Nullable Path certificate,
        @Nullable Path key) {
    /** Checks that certificate and key are given together. */
    public Tls {
        if ((certificate == null) != (key == null))
            throw new IllegalArgumentException("a certificate and its key belong together");
    }

    /** Trusts servers with certificates of these authorities only. */
    public static Tls trusting(Path authorities) {
        return new Tls(authorities, null, null);
    }

    /** Shows this certificate to servers. */
    public Tls withIdentity(Path certificate, Path key) {
        return new Tls(trustedCa, certificate, key);
    }
}

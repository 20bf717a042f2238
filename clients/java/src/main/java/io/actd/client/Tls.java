package io.actd.client;

import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * PEM files for {@code https} endpoints. Each new connection uses the current files, so certificates can be rotated at
 * run time.
 *
 * @param trustedCa the CAs that may sign server certificates; null for those of the JDK
 * @param certificate the client certificate with its chain; null for none
 * @param key its private key: PKCS #8, or the RSA and EC formats that OpenSSL and cfssl write
 */
public record Tls(
        @Nullable Path trustedCa,
        @Nullable Path certificate,
        @Nullable Path key) {
    /** Checks that certificate and key are given together. */
    public Tls {
        if ((certificate == null) != (key == null)) {
            throw new IllegalArgumentException("certificate and key must be set together");
        }
    }

    /** Trusts only server certificates signed by the CAs in this file. */
    public static Tls trusting(Path caFile) {
        return new Tls(caFile, null, null);
    }

    /** Presents this client certificate to servers. */
    public Tls withIdentity(Path certificate, Path key) {
        return new Tls(trustedCa, certificate, key);
    }
}

package io.actd.grpc.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.actd.testkit.TestCa;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TlsOptionsTest {
    private static final String CERTIFICATE = """
            -----BEGIN CERTIFICATE-----
            MIIBbDCCAROgAwIBAgIULabFJlPKMjuiddrZnAtgtzc2srYwCgYIKoZIzj0EAwIw
            DDEKMAgGA1UEAwwBYTAeFw0yNjEyMjEwMjQ5MjZaFw0zNjEyMTgwMjQ5MjZaMAwx
            CjAIBgNVBAMMAWEwWTATBgcqhkjOPQIBBggqhkjOPQMBBwNCAAQ9TOcKhCi7EcCU
            UEHx5jZWfolCAnJPfnsxxH6UYhue3cNaEAls2gu6KQQD8HXc4ek4yIcosmzwJN5M
            mPvLd5OZo1MwUTAdBgNVHQ4EFgQU3nH1gvjmNr76t8yoMhMolWjtgpwwHwYDVR0j
            BBgwFoAU3nH1gvjmNr76t8yoMhMolWjtgpwwDwYDVR0TAQH/BAUwAwEB/zAKBggq
            hkjOPQQDAgNHADBEAiAC5KB7Tlxp8EPqpk3YZZWrjRZgAhY0nGW/szQkMUtuPQIg
            cq82Hk1Pa5kgpon4tyg3BlIx781dzY5vbVOi1MFk+oI=
            -----END CERTIFICATE-----
            """;

    private static final String ITS_KEY = """
            MIGHAgEAMBMGByqGSM49AgEGCCqGSM49AwEHBG0wawIBAQQgomDV4JYfxzCfWBPr
            KFx8nc/ORRaKC8HtSnq2XwxEOcOhRANCAAQ9TOcKhCi7EcCUUEHx5jZWfolCAnJP
            fnsxxH6UYhue3cNaEAls2gu6KQQD8HXc4ek4yIcosmzwJN5MmPvLd5OZ
            """;

    @TempDir
    Path directory;

    private TlsOptions tls(String key) throws IOException {
        var certificate = Files.writeString(directory.resolve("client.crt"), CERTIFICATE);
        var file = Files.writeString(
                directory.resolve("client.key"),
                "-----BEGIN PRIVATE KEY-----\n" + key + "\n-----END PRIVATE KEY-----\n");
        return new TlsOptions(null, certificate, file, false);
    }

    @Test
    void keyOfAnotherCertificate_isRejected() throws Exception {
        assertNotNull(tls(ITS_KEY).context());
        for (var keys : List.of(TestCa.keys("EC", 256), TestCa.keys("RSA", 1024))) {
            var other = keys.getPrivate();
            var tls = tls(Base64.getMimeEncoder().encodeToString(other.getEncoded()));
            var failure = assertThrows(TlsOptions.KeyMismatchException.class, tls::context);
            assertEquals(
                    "tls: private key does not match public key: " + directory.resolve("client.key")
                            + " does not belong to " + directory.resolve("client.crt"),
                    failure.getMessage());
        }
    }
}

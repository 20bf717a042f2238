package io.actd.node.tls;

import io.actd.protocol.Pem;
import io.actd.protocol.TlsException;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.Date;
import java.util.List;
import javax.net.ssl.KeyManager;
import javax.net.ssl.KeyManagerFactory;

/**
 * A private key and its certificate.
 *
 * @param chain the leaf certificate first, then any other certificates in any order
 */
record KeyMaterial(PrivateKey key, List<X509Certificate> chain) {
    /** Unlike PKCS12, the default, this type of key store accepts certificates that are not a strict chain. */
    static final String KEY_STORE_TYPE = "JKS";

    private static final char[] NO_PASSWORD = {};
    private static final int DIGITAL_SIGNATURE = 0;

    /** Reads both files, and checks that the key matches the certificate and that the certificate has not expired. */
    static KeyMaterial read(TlsSettings.KeyFiles files) throws TlsException {
        var pair = Pem.certifiedKey(files.certificate(), files.key());
        var own = pair.chain().getFirst();
        if (own.getNotAfter().before(new Date())) {
            throw new TlsException(files.certificate() + ": the certificate has expired at "
                    + own.getNotAfter().toInstant());
        }
        return new KeyMaterial(pair.key(), pair.chain());
    }

    /** Returns whether the certificate has no key usage, or one that includes digital signatures. */
    boolean allowsSignatures() {
        var usage = chain.getFirst().getKeyUsage();
        return usage == null || usage[DIGITAL_SIGNATURE];
    }

    KeyManager[] managers() throws GeneralSecurityException, IOException {
        var store = KeyStore.getInstance(KEY_STORE_TYPE);
        store.load(null, NO_PASSWORD);
        store.setKeyEntry("member", key, NO_PASSWORD, chain.toArray(X509Certificate[]::new));
        var factory = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        factory.init(store, NO_PASSWORD);
        return factory.getKeyManagers();
    }
}

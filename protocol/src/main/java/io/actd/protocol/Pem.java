package io.actd.protocol;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.StringReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.List;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.openssl.PEMKeyPair;
import org.bouncycastle.openssl.PEMParser;
import org.bouncycastle.openssl.jcajce.JcaPEMKeyConverter;
import org.bouncycastle.util.encoders.DecoderException;

/** Reads certificates and private keys from PEM files. */
public final class Pem {
    private Pem() {}

    /**
     * Reads all certificates of a file.
     *
     * @throws GeneralSecurityException if it has none, or an invalid one
     */
    public static List<X509Certificate> certificates(Path file) throws IOException, GeneralSecurityException {
        var found = CertificateFactory.getInstance("X.509")
                .generateCertificates(new ByteArrayInputStream(Files.readAllBytes(file)));
        if (found.isEmpty()) throw new GeneralSecurityException("no certificate in " + file);
        return found.stream().map(X509Certificate.class::cast).toList();
    }

    /**
     * Reads the first private key of a file: PKCS #8, or the RSA and EC formats that OpenSSL and cfssl write.
     *
     * @throws GeneralSecurityException if the key is missing, invalid or encrypted
     */
    public static PrivateKey key(Path file) throws IOException, GeneralSecurityException {
        var text = Files.readString(file, StandardCharsets.ISO_8859_1);
        try (var parser = new PEMParser(new StringReader(text))) {
            for (var object = parser.readObject(); object != null; object = parser.readObject()) {
                var key = object instanceof PEMKeyPair pair ? pair.getPrivateKeyInfo() : object;
                if (key instanceof PrivateKeyInfo info) return new JcaPEMKeyConverter().getPrivateKey(info);
            }
        } catch (IOException | DecoderException e) {
            throw new GeneralSecurityException("invalid private key in " + file + ": " + e.getMessage(), e);
        }
        throw new GeneralSecurityException("no private key, or an encrypted one, in " + file);
    }

    /** Whether the public key accepts a signature of the private key. */
    public static boolean isMatchingPair(PrivateKey own, PublicKey known) {
        var algorithm =
                switch (known.getAlgorithm()) {
                    case "RSA" -> "SHA256withRSA";
                    case "EC" -> "SHA256withECDSA";
                    default -> known.getAlgorithm(); // EdDSA
                };
        try {
            var signer = Signature.getInstance(algorithm);
            signer.initSign(own);
            var verifier = Signature.getInstance(algorithm);
            verifier.initVerify(known);
            return verifier.verify(signer.sign());
        } catch (GeneralSecurityException e) {
            return false;
        }
    }
}

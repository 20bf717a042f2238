package io.actd.protocol;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.StringReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.cert.CRLException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509CRL;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.asn1.x509.SubjectPublicKeyInfo;
import org.bouncycastle.cert.X509CertificateHolder;
import org.bouncycastle.openssl.PEMEncryptedKeyPair;
import org.bouncycastle.openssl.PEMKeyPair;
import org.bouncycastle.openssl.PEMParser;
import org.bouncycastle.openssl.jcajce.JcaPEMKeyConverter;
import org.bouncycastle.pkcs.PKCS8EncryptedPrivateKeyInfo;

/**
 * Reads certificates, keys and CRLs as {@code openssl}, cert-manager and {@code cfssl} write them. Reading a file
 * blocks.
 */
public final class Pem {
    /**
     * A private key and its certificate.
     *
     * @param chain the key's certificate first, then the others of its file, without duplicates
     */
    public record CertifiedKey(PrivateKey key, List<X509Certificate> chain) {}

    private Pem() {}

    /**
     * Reads a certificate with its chain, and its private key.
     *
     * @throws TlsException if a file is unreadable or malformed, or if the key does not belong to the certificate
     */
    public static CertifiedKey certifiedKey(Path certificateFile, Path keyFile) throws TlsException {
        var chain = certificates(certificateFile).stream().distinct().toList();
        var key = privateKey(keyFile);
        if (!isMatchingPair(key, chain.get(0).getPublicKey())) {
            throw new TlsException(
                    keyFile + ": the private key does not belong to the certificate in " + certificateFile);
        }
        return new CertifiedKey(key, chain);
    }

    /**
     * Returns the certificates in file order; at least one.
     *
     * @throws TlsException if the file is unreadable or malformed, or has no certificate
     */
    public static List<X509Certificate> certificates(Path file) throws TlsException {
        var certificates = new ArrayList<X509Certificate>();
        // Without Bouncy Castle, which a client that only verifies its server need not load.
        for (var block : text(file).split("(?m)^\\uFEFF?(?=-----BEGIN )")) {
            if (!block.matches("(?s)-----BEGIN (X509 )?CERTIFICATE-----.*")) continue;
            try {
                var encoded = new ByteArrayInputStream(block.getBytes(StandardCharsets.US_ASCII));
                certificates.add((X509Certificate)
                        CertificateFactory.getInstance("X.509").generateCertificate(encoded));
            } catch (CertificateException e) {
                throw new TlsException(file + ": " + explain(String.valueOf(e.getMessage())), e);
            }
        }
        if (certificates.isEmpty()) throw new TlsException(file + ": holds no certificate in PEM format");
        return certificates;
    }

    /**
     * Rewords an error of the JDK's parser, with advice if a certificate has an empty issuer or subject. Go accepts
     * these names, which RFC 5280 forbids. The JDK cannot parse them, not even in a handshake (cert-manager#3634).
     */
    private static String explain(String error) {
        if (error.contains("Empty issuer DN")) {
            return "a certificate has no issuer, because its CA has no subject, and Java cannot read it."
                    + " Create a CA with a"
                    + " subject (in cert-manager, set spec.commonName), and issue the certificates again from that CA";
        }
        if (error.contains("subject field is empty") || error.contains("Empty subject DN")) {
            return "a certificate has no subject, and Java cannot read it."
                    + " Issue it again with a subject, such as a common name";
        }
        return "malformed PEM file: " + error;
    }

    /**
     * Returns the first private key of a file: PKCS#1, PKCS#8 or SEC1.
     *
     * @throws TlsException if the file is unreadable or malformed, or if the key is missing or encrypted
     */
    public static PrivateKey privateKey(Path file) throws TlsException {
        try {
            for (var object : objects(file)) {
                var key = object instanceof PEMKeyPair pair ? pair.getPrivateKeyInfo() : object;
                if (key instanceof PrivateKeyInfo info) return new JcaPEMKeyConverter().getPrivateKey(info);
                if (key instanceof PEMEncryptedKeyPair || key instanceof PKCS8EncryptedPrivateKeyInfo) {
                    throw new TlsException(file + ": the private key is encrypted; a key without a password is needed");
                }
            }
        } catch (IOException e) {
            throw new TlsException(file + ": malformed private key: " + e.getMessage(), e);
        }
        throw new TlsException(file + ": holds no private key in PEM format");
    }

    /**
     * Returns the first public key of a file, or that of its first certificate.
     *
     * @throws TlsException if the file is unreadable or malformed, or has neither
     */
    public static PublicKey publicKey(Path file) throws TlsException {
        try {
            for (var object : objects(file)) {
                var key = object instanceof X509CertificateHolder holder ? holder.getSubjectPublicKeyInfo() : object;
                if (key instanceof SubjectPublicKeyInfo info) return new JcaPEMKeyConverter().getPublicKey(info);
            }
        } catch (IOException e) {
            throw new TlsException(file + ": malformed public key: " + e.getMessage(), e);
        }
        throw new TlsException(file + ": holds no public key in PEM format");
    }

    /**
     * Reads all certificate revocation lists of a file in DER or PEM format (spec OP-115).
     *
     * @throws TlsException if the file is unreadable or malformed, or has no such list
     */
    public static List<X509CRL> revocations(Path file) throws TlsException {
        try {
            var lists = CertificateFactory.getInstance("X.509").generateCRLs(new ByteArrayInputStream(read(file)));
            if (lists.isEmpty()) throw new CRLException("the file has none");
            return lists.stream().map(X509CRL.class::cast).toList();
        } catch (CertificateException | CRLException e) {
            throw new TlsException(file + ": not a CRL in DER or PEM format: " + e.getMessage(), e);
        }
    }

    private static String text(Path file) throws TlsException {
        var text = new String(read(file), StandardCharsets.UTF_8);
        // The parsers report any other truncated block, but skip an incomplete first line.
        var lastLine = text.substring(text.lastIndexOf('\n') + 1);
        if (!lastLine.isEmpty() && "-----BEGIN CERTIFICATE-----".startsWith(lastLine)) {
            throw new TlsException(file + ": malformed PEM file: the last block is incomplete");
        }
        return text;
    }

    private static List<Object> objects(Path file) throws TlsException {
        var objects = new ArrayList<>();
        try (var parser = new PEMParser(new StringReader(text(file)))) {
            for (var object = parser.readObject(); object != null; object = parser.readObject()) objects.add(object);
        } catch (IOException | IllegalStateException e) {
            throw new TlsException(file + ": malformed PEM file: " + e.getMessage(), e);
        }
        return objects;
    }

    /**
     * Reads a whole file.
     *
     * @throws TlsException if that fails, with a message that is worded as in etcd
     */
    public static byte[] read(Path file) throws TlsException {
        try {
            return Files.readAllBytes(file);
        } catch (NoSuchFileException e) {
            throw new TlsException("open " + file + ": no such file or directory", e);
        } catch (AccessDeniedException e) {
            throw new TlsException("open " + file + ": permission denied", e);
        } catch (IOException e) {
            throw new TlsException("open " + file + ": " + e.getMessage(), e);
        }
    }

    /** Returns whether the public key accepts a signature of the private key. */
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

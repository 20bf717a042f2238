package io.actd.node.tls;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.StringReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.PrivateKey;
import java.security.PublicKey;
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
import org.bouncycastle.util.encoders.DecoderException;

/** Reads certificates, keys and CRLs as {@code openssl}, cert-manager and {@code cfssl} write them. */
final class PemFiles {
    private PemFiles() {}

    /** Returns the certificates in file order; at least one. */
    static List<X509Certificate> certificates(Path file) throws TlsException {
        var certificates = new ArrayList<X509Certificate>();
        for (var object : objects(file)) {
            if (object instanceof X509CertificateHolder holder) certificates.add(certificate(file, holder));
        }
        if (certificates.isEmpty()) throw new TlsException(file + ": holds no certificate in PEM format");
        return certificates;
    }

    private static X509Certificate certificate(Path file, X509CertificateHolder holder) throws TlsException {
        try {
            var encoded = new ByteArrayInputStream(holder.getEncoded());
            return (X509Certificate) CertificateFactory.getInstance("X.509").generateCertificate(encoded);
        } catch (CertificateException | IOException e) {
            throw new TlsException(file + ": malformed certificate: " + e.getMessage(), e);
        }
    }

    /** The first private key of a file: PKCS#1, PKCS#8 or SEC1. */
    static PrivateKey privateKey(Path file) throws TlsException {
        var converter = new JcaPEMKeyConverter();
        try {
            for (var object : objects(file)) {
                switch (object) {
                    case PEMKeyPair pair -> {
                        return converter.getPrivateKey(pair.getPrivateKeyInfo());
                    }
                    case PrivateKeyInfo info -> {
                        return converter.getPrivateKey(info);
                    }
                    case PEMEncryptedKeyPair encrypted -> throw encrypted(file);
                    case PKCS8EncryptedPrivateKeyInfo encrypted -> throw encrypted(file);
                    default -> {} // parameters of a curve, certificates in the same file
                }
            }
        } catch (IOException e) {
            throw new TlsException(file + ": malformed private key: " + e.getMessage(), e);
        }
        throw new TlsException(file + ": holds no private key in PEM format");
    }

    /** The first public key of a file, or that of its first certificate. */
    static PublicKey publicKey(Path file) throws TlsException {
        try {
            for (var object : objects(file)) {
                if (object instanceof SubjectPublicKeyInfo info) return new JcaPEMKeyConverter().getPublicKey(info);
                if (object instanceof X509CertificateHolder holder)
                    return certificate(file, holder).getPublicKey();
            }
        } catch (IOException e) {
            throw new TlsException(file + ": malformed public key: " + e.getMessage(), e);
        }
        throw new TlsException(file + ": holds no public key in PEM format");
    }

    private static TlsException encrypted(Path file) {
        return new TlsException(file + ": the private key is encrypted; a key without a password is needed");
    }

    /** Reads a certificate revocation list in DER format (spec OP-115). */
    static X509CRL revocations(Path file) throws TlsException {
        try {
            return (X509CRL) CertificateFactory.getInstance("X.509").generateCRL(new ByteArrayInputStream(read(file)));
        } catch (CertificateException | CRLException e) {
            throw new TlsException(file + ": not a CRL in DER format: " + e.getMessage(), e);
        }
    }

    private static List<Object> objects(Path file) throws TlsException {
        var objects = new ArrayList<>();
        var text = new String(read(file), StandardCharsets.US_ASCII);
        // The parser reports any other truncated block, but skips an incomplete first line.
        var lastLine = text.substring(text.lastIndexOf('\n') + 1);
        if (!lastLine.isEmpty() && "-----BEGIN CERTIFICATE-----".startsWith(lastLine)) {
            throw new TlsException(file + ": malformed PEM file: the last block is incomplete");
        }
        try (var parser = new PEMParser(new StringReader(text))) {
            for (var object = parser.readObject(); object != null; object = parser.readObject()) objects.add(object);
        } catch (IOException | DecoderException e) {
            throw new TlsException(file + ": malformed PEM file: " + e.getMessage(), e);
        }
        return objects;
    }

    static byte[] read(Path file) throws TlsException {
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
}

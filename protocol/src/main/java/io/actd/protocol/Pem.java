package io.actd.protocol;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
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
import org.bouncycastle.asn1.ASN1Integer;
import org.bouncycastle.asn1.ASN1OctetString;
import org.bouncycastle.asn1.ASN1Sequence;
import org.bouncycastle.asn1.DERNull;
import org.bouncycastle.asn1.pkcs.PKCSObjectIdentifiers;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.asn1.sec.ECPrivateKey;
import org.bouncycastle.asn1.x509.AlgorithmIdentifier;
import org.bouncycastle.asn1.x509.SubjectPublicKeyInfo;
import org.bouncycastle.asn1.x9.X9ObjectIdentifiers;
import org.bouncycastle.openssl.jcajce.JcaPEMKeyConverter;
import org.bouncycastle.util.io.pem.PemHeader;
import org.bouncycastle.util.io.pem.PemObject;
import org.bouncycastle.util.io.pem.PemReader;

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

    /** The first byte of a CRL in DER format. */
    private static final byte DER_SEQUENCE = 0x30;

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
        for (var block : blocks(file, "(X509 )?CERTIFICATE")) certificates.add(certificate(file, block));
        if (certificates.isEmpty()) throw new TlsException(file + ": holds no certificate in PEM format");
        return certificates;
    }

    private static X509Certificate certificate(Path file, PemObject block) throws TlsException {
        try {
            var encoded = new ByteArrayInputStream(block.getContent());
            return (X509Certificate) CertificateFactory.getInstance("X.509").generateCertificate(encoded);
        } catch (CertificateException e) {
            throw new TlsException(file + ": " + explain(String.valueOf(e.getMessage())), e);
        }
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
     * Returns the first private key of a file: PKCS#1, PKCS#8 or SEC1. As in etcd, its content decides which, and not
     * its label.
     *
     * @throws TlsException if the file is unreadable or malformed, or if the key is missing or encrypted
     */
    public static PrivateKey privateKey(Path file) throws TlsException {
        var blocks = blocks(file, "(.* )?PRIVATE KEY");
        if (blocks.isEmpty()) throw new TlsException(file + ": holds no private key in PEM format");
        var block = blocks.get(0);
        List<?> headers = block.getHeaders();
        if (block.getType().startsWith("ENCRYPTED")
                || headers.stream()
                        .anyMatch(header -> ((PemHeader) header).getValue().contains("ENCRYPTED"))) {
            throw new TlsException(file + ": the private key is encrypted; a key without a password is needed");
        }
        try {
            return new JcaPEMKeyConverter().getPrivateKey(toPkcs8(ASN1Sequence.getInstance(block.getContent())));
        } catch (IOException | RuntimeException e) { // Bouncy Castle reports bad ASN.1 with many kinds
            throw new TlsException(file + ": malformed private key: " + e.getMessage(), e);
        }
    }

    /** Converts a key. All three formats begin with a version, and differ in what follows it. */
    private static PrivateKeyInfo toPkcs8(ASN1Sequence key) throws IOException {
        var second = key.getObjectAt(1);
        if (second instanceof ASN1Integer) return new PrivateKeyInfo(rsa(), key);
        if (second instanceof ASN1OctetString) {
            var curve = ECPrivateKey.getInstance(key).getParametersObject();
            return new PrivateKeyInfo(new AlgorithmIdentifier(X9ObjectIdentifiers.id_ecPublicKey, curve), key);
        }
        return PrivateKeyInfo.getInstance(key);
    }

    private static AlgorithmIdentifier rsa() {
        return new AlgorithmIdentifier(PKCSObjectIdentifiers.rsaEncryption, DERNull.INSTANCE);
    }

    /**
     * Returns the first public key of a file, or that of its first certificate.
     *
     * @throws TlsException if the file is unreadable or malformed, or has neither
     */
    public static PublicKey publicKey(Path file) throws TlsException {
        var blocks = blocks(file, "(.* )?PUBLIC KEY|(X509 )?CERTIFICATE");
        if (blocks.isEmpty()) throw new TlsException(file + ": holds no public key in PEM format");
        var block = blocks.get(0);
        if (block.getType().endsWith("CERTIFICATE")) {
            return certificate(file, block).getPublicKey();
        }
        try {
            var key = ASN1Sequence.getInstance(block.getContent());
            boolean isPkcs1 = key.getObjectAt(0) instanceof ASN1Integer;
            var info = isPkcs1 ? new SubjectPublicKeyInfo(rsa(), key) : SubjectPublicKeyInfo.getInstance(key);
            return new JcaPEMKeyConverter().getPublicKey(info);
        } catch (IOException | RuntimeException e) {
            throw new TlsException(file + ": malformed public key: " + e.getMessage(), e);
        }
    }

    /**
     * Reads all certificate revocation lists of a file in DER or PEM format (spec OP-115).
     *
     * @throws TlsException if the file is unreadable or malformed, or has no such list
     */
    public static List<X509CRL> revocations(Path file) throws TlsException {
        var bytes = read(file);
        var der = new ByteArrayOutputStream();
        if (bytes.length > 0 && bytes[0] == DER_SEQUENCE) der.writeBytes(bytes);
        else blocks(file, "X509 CRL").forEach(block -> der.writeBytes(block.getContent()));
        try {
            var lists =
                    CertificateFactory.getInstance("X.509").generateCRLs(new ByteArrayInputStream(der.toByteArray()));
            if (lists.isEmpty()) throw new CRLException("the file has none");
            return lists.stream().map(X509CRL.class::cast).toList();
        } catch (CertificateException | CRLException e) {
            throw new TlsException(file + ": not a CRL in DER or PEM format: " + e.getMessage(), e);
        }
    }

    /** Returns the blocks of a file whose labels match a pattern. Other blocks and all other text are skipped. */
    private static List<PemObject> blocks(Path file, String labels) throws TlsException {
        // Files that were joined may each have a byte order mark.
        var text = new String(read(file), StandardCharsets.UTF_8).replace("\uFEFF", "");
        if (text.contains("-\0-\0-")) throw new TlsException(file + ": the file is in UTF-16: save it as UTF-8");
        // The reader reports any other truncated block, but skips an incomplete first line.
        var lastLine = text.substring(text.lastIndexOf('\n') + 1);
        if (!lastLine.isEmpty() && "-----BEGIN CERTIFICATE-----".startsWith(lastLine)) {
            throw new TlsException(file + ": malformed PEM file: the last block is incomplete");
        }
        var blocks = new ArrayList<PemObject>();
        try (var reader = new PemReader(new StringReader(text))) {
            for (var block = reader.readPemObject(); block != null; block = reader.readPemObject()) {
                if (block.getType().matches(labels)) blocks.add(block);
            }
        } catch (IOException | IllegalStateException e) {
            throw new TlsException(file + ": malformed PEM file: " + e.getMessage(), e);
        }
        return blocks;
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

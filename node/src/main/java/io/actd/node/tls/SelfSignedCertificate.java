package io.actd.node.tls;

import com.google.common.net.InetAddresses;
import io.actd.extensions.api.KeyFileReport;
import io.actd.persistence.environment.Platform;
import io.actd.persistence.environment.SystemDisk;
import io.actd.protocol.Pem;
import io.actd.protocol.TlsException;
import java.io.IOException;
import java.io.StringWriter;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.SecureRandom;
import java.security.spec.ECGenParameterSpec;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.Collection;
import java.util.Date;
import java.util.List;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.cert.X509CertificateHolder;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.openssl.jcajce.JcaPEMWriter;
import org.bouncycastle.openssl.jcajce.JcaPKCS8Generator;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;

/**
 * Generates the certificate for {@code --auto-tls} and {@code --peer-auto-tls} (spec OP-116), and reuses it on later
 * starts.
 */
public final class SelfSignedCertificate {
    private SelfSignedCertificate() {}

    /**
     * Returns the certificate and key files in the directory, generating them if they are missing, empty or expired.
     *
     * @param hosts the DNS names and IP addresses of the certificate
     * @param years its validity period
     * @throws TlsException if the files cannot be read or written
     */
    public static TlsSettings.KeyFiles loadOrCreate(Path directory, Collection<String> hosts, int years)
            throws TlsException {
        var files = new TlsSettings.KeyFiles(directory.resolve("cert.pem"), directory.resolve("key.pem"));
        if (isReusable(files)) return files;
        try {
            Files.createDirectories(directory, Platform.ownerOnlyDirectory());
            var keys = generateKeys();
            // The certificate is written last, so an interrupted start leaves no certificate without its key.
            Files.deleteIfExists(files.certificate());
            write(files.key(), new JcaPKCS8Generator(keys.getPrivate(), null));
            write(files.certificate(), certificate(keys, hosts, years));
            return files;
        } catch (IOException | GeneralSecurityException | OperatorCreationException e) {
            throw new TlsException(
                    "cannot create a self-signed certificate in " + directory + ": " + e.getMessage(), e);
        }
    }

    static KeyPair generateKeys() throws GeneralSecurityException {
        var generator = KeyPairGenerator.getInstance("EC");
        generator.initialize(new ECGenParameterSpec("secp256r1"));
        return generator.generateKeyPair();
    }

    private static boolean hasContent(Path file) {
        return file.toFile().length() > 0;
    }

    /** Loads the files as a start would, which replaces them unless it can reuse them. */
    static void check(String flag, TlsSettings.KeyFiles files, KeyFileReport report) {
        report.load(
                flag,
                List.of(),
                () -> isReusable(files) ? KeyMaterial.read(files).chain() : List.of());
    }

    private static boolean isReusable(TlsSettings.KeyFiles files) throws TlsException {
        return hasContent(files.certificate())
                && hasContent(files.key())
                && Pem.certificates(files.certificate())
                        .getFirst()
                        .getNotAfter()
                        .after(new Date());
    }

    private static X509CertificateHolder certificate(KeyPair keys, Collection<String> hosts, int years)
            throws IOException, OperatorCreationException {
        var name = new X500Name("O=etcd");
        var now = ZonedDateTime.now(ZoneOffset.UTC);
        var serial = new BigInteger(127, new SecureRandom()).add(BigInteger.ONE);
        var names = hosts.stream()
                .distinct()
                .map(host -> new GeneralName(
                        InetAddresses.isInetAddress(host) ? GeneralName.iPAddress : GeneralName.dNSName, host))
                .toArray(GeneralName[]::new);
        var builder = new JcaX509v3CertificateBuilder(
                        name,
                        serial,
                        Date.from(now.toInstant()),
                        Date.from(now.plusYears(years).toInstant()),
                        name,
                        keys.getPublic())
                .addExtension(Extension.basicConstraints, true, new BasicConstraints(true))
                .addExtension(
                        Extension.keyUsage,
                        true,
                        new KeyUsage(KeyUsage.digitalSignature | KeyUsage.keyEncipherment | KeyUsage.keyCertSign))
                .addExtension(Extension.extendedKeyUsage, false, new ExtendedKeyUsage(new KeyPurposeId[] {
                    KeyPurposeId.id_kp_serverAuth, KeyPurposeId.id_kp_clientAuth
                }))
                .addExtension(Extension.subjectAlternativeName, false, new GeneralNames(names));
        return builder.build(new JcaContentSignerBuilder("SHA512withECDSA").build(keys.getPrivate()));
    }

    private static void write(Path file, Object content) throws IOException {
        var text = new StringWriter();
        try (var writer = new JcaPEMWriter(text)) {
            writer.writeObject(content);
        }
        var temporary = file.resolveSibling(file.getFileName() + ".tmp");
        Files.deleteIfExists(temporary);
        Files.createFile(temporary, Platform.ownerOnlyFile());
        Files.write(temporary, text.toString().getBytes(StandardCharsets.US_ASCII), StandardOpenOption.SYNC);
        Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE);
        new SystemDisk().syncDirectory(file.resolveSibling("."));
    }
}

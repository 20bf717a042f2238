package io.actd.testkit;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.cert.CertificateFactory;
import java.security.interfaces.ECPrivateKey;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import org.bouncycastle.asn1.ASN1Encodable;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.misc.MiscObjectIdentifiers;
import org.bouncycastle.asn1.misc.NetscapeCertType;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.asn1.x500.RDN;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.cert.X509CertificateHolder;
import org.bouncycastle.cert.jcajce.JcaX509v2CRLBuilder;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.openssl.jcajce.JcaPEMWriter;
import org.bouncycastle.openssl.jcajce.JcaPKCS8Generator;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.bouncycastle.util.io.pem.PemObject;
import org.jspecify.annotations.Nullable;

/**
 * A CA for tests. Writes its own certificate, and {@code NAME.crt} and {@code NAME.key} for each certificate that it
 * issues, into a directory.
 */
public final class TestCa {
    private static final String SIGNATURE = "SHA256withECDSA";
    private static final String TRUST_STORE = "javax.net.ssl.trustStore";

    private final Path directory;
    private final X500Name name;
    private final KeyPair keys;
    private long serial = 1;
    private List<Extension> extensions = List.of();

    /**
     * Creates the CA and writes its certificate.
     *
     * @param certificate the name of that file, e.g. {@code ca.crt}
     */
    public TestCa(Path directory, String certificate) {
        this(directory, certificate, "CN=" + certificate);
    }

    /** Creates a CA with this distinguished name, such as {@code CN=name}. */
    public TestCa(Path directory, String certificate, String subject) {
        this(directory, new X500Name(subject));
        write(certificate, certificate(name, keys, Duration.ofDays(1), List.of(), true));
    }

    private TestCa(Path directory, X500Name name) {
        this.directory = directory;
        this.name = name;
        this.keys = keys("EC", 256);
    }

    /** Creates a CA that this one has signed, and writes its certificate to the file of that name. */
    public TestCa intermediate(String certificate) {
        var ca = new TestCa(directory, new X500Name("CN=" + certificate));
        write(certificate, certificate(ca.name, ca.keys, Duration.ofDays(1), List.of(), true));
        return ca;
    }

    /** Gives these extensions to the certificates that it issues from now on. */
    public TestCa withExtensions(Extension... all) {
        extensions = List.of(all);
        return this;
    }

    /** Returns a key usage extension with the bits of {@link KeyUsage}. */
    public static Extension keyUsage(int bits) {
        return extension(Extension.keyUsage, true, new KeyUsage(bits));
    }

    /** Returns the extension of OpenSSL's {@code nsCertType}, with the bits of {@link NetscapeCertType}. */
    public static Extension netscapeType(int bits) {
        return extension(MiscObjectIdentifiers.netscapeCertType, false, new NetscapeCertType(bits));
    }

    /** Returns an extended key usage extension. */
    public static Extension extendedKeyUsage(KeyPurposeId... purposes) {
        return extension(Extension.extendedKeyUsage, false, new ExtendedKeyUsage(purposes));
    }

    private static Extension extension(ASN1ObjectIdentifier id, boolean critical, ASN1Encodable value) {
        try {
            return Extension.create(id, critical, value);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Issues an EC certificate for that common name and those hosts, valid for a day. */
    public void issue(String file, String commonName, String... hosts) {
        issue(file, commonName, Duration.ofDays(1), keys("EC", 256), true, hosts);
    }

    /**
     * Issues a certificate that is valid from an hour ago.
     *
     * @param validity the time from now until it expires; negative for an expired certificate
     * @param pkcs8 whether the private key is written as PKCS#8, rather than as SEC1 or PKCS#1
     * @param hosts the DNS names, IP addresses and URIs of the certificate
     */
    public void issue(
            String file, String commonName, Duration validity, KeyPair keyPair, boolean pkcs8, String... hosts) {
        issue(file, new X500Name("CN=" + commonName), validity, keyPair, pkcs8, List.of(hosts));
    }

    /**
     * Issues a certificate as the X509-SVID specification describes it: with an empty subject, critical alternative
     * names, and the key usages of both a client and a server.
     *
     * @param names a SPIFFE ID, and any other URIs, DNS names and IP addresses
     */
    public void issueSvid(String file, Duration validity, String... names) {
        var before = extensions;
        withExtensions(
                extension(Extension.basicConstraints, true, new BasicConstraints(false)),
                keyUsage(KeyUsage.digitalSignature),
                extendedKeyUsage(KeyPurposeId.id_kp_serverAuth, KeyPurposeId.id_kp_clientAuth));
        issue(file, new X500Name(new RDN[0]), validity, keys("EC", 256), true, List.of(names));
        extensions = before;
    }

    private void issue(
            String file, X500Name subject, Duration validity, KeyPair keyPair, boolean pkcs8, List<String> names) {
        write(file + ".crt", certificate(subject, keyPair, validity, names, false));
        try {
            write(
                    file + ".key",
                    pkcs8
                            ? new JcaPKCS8Generator(keyPair.getPrivate(), null)
                            : traditionalFormat(keyPair.getPrivate()));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** As {@code openssl} writes it: SEC1 names the curve within the key, Java's own encoding does not. */
    private static Object traditionalFormat(PrivateKey key) throws IOException {
        if (!(key instanceof ECPrivateKey ec)) return key;
        var curve = PrivateKeyInfo.getInstance(key.getEncoded())
                .getPrivateKeyAlgorithm()
                .getParameters();
        int bits = ec.getParams().getOrder().bitLength();
        var sec1 = new org.bouncycastle.asn1.sec.ECPrivateKey(bits, ec.getS(), curve);
        return new PemObject("EC PRIVATE KEY", sec1.getEncoded());
    }

    /** Writes a DER-encoded CRL that revokes one serial number; the first issued certificate has number 2. */
    public void revoke(String file, long serialNumber) {
        revoke(file, serialNumber, Instant.now(), null);
    }

    /** Like {@link #revoke(String, long)}, for a list with these dates. It need not have a next update. */
    public void revoke(String file, long serialNumber, Instant thisUpdate, @Nullable Instant nextUpdate) {
        try {
            var issuer = new javax.security.auth.x500.X500Principal(name.getEncoded());
            var builder = new JcaX509v2CRLBuilder(issuer, Date.from(thisUpdate));
            if (nextUpdate != null) builder.setNextUpdate(Date.from(nextUpdate));
            builder.addCRLEntry(BigInteger.valueOf(serialNumber), new Date(), 0);
            Files.write(directory.resolve(file), builder.build(signer()).getEncoded());
        } catch (IOException | OperatorCreationException e) {
            throw new IllegalStateException(e);
        }
    }

    /**
     * Generates a key key-value.
     *
     * @param algorithm RSA, EC or Ed25519
     * @param bits the key size; 0 for Ed25519
     */
    public static KeyPair keys(String algorithm, int bits) {
        try {
            var generator = KeyPairGenerator.getInstance(algorithm);
            if (bits > 0) generator.initialize(bits);
            return generator.generateKeyPair();
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }

    private org.bouncycastle.operator.ContentSigner signer() throws OperatorCreationException {
        return new JcaContentSignerBuilder(SIGNATURE).build(keys.getPrivate());
    }

    private X509CertificateHolder certificate(
            X500Name subject, KeyPair keyPair, Duration validity, List<String> hosts, boolean isCa) {
        var now = Instant.now();
        var builder = new JcaX509v3CertificateBuilder(
                name,
                BigInteger.valueOf(serial++),
                Date.from(now.minus(Duration.ofHours(1))),
                Date.from(now.plus(validity)),
                subject,
                keyPair.getPublic());
        try {
            if (isCa) builder.addExtension(Extension.basicConstraints, true, new BasicConstraints(true));
            for (var extension : extensions) builder.addExtension(extension);
            if (!hosts.isEmpty()) {
                var names = hosts.stream().map(TestCa::name).toArray(GeneralName[]::new);
                boolean critical = subject.getRDNs().length == 0; // RFC 5280 §4.2.1.6
                builder.addExtension(Extension.subjectAlternativeName, critical, new GeneralNames(names));
            }
            return builder.build(signer());
        } catch (IOException | OperatorCreationException e) {
            throw new IllegalStateException(e);
        }
    }

    private static GeneralName name(String host) {
        if (host.contains("://")) return new GeneralName(GeneralName.uniformResourceIdentifier, host);
        boolean address = host.contains(":") || host.matches("[0-9.]+");
        return new GeneralName(address ? GeneralName.iPAddress : GeneralName.dNSName, host);
    }

    /** Makes the certificate in this PEM file the JVM's only trusted one, until the result is closed. */
    public static AutoCloseable trustInJvm(Path certificate) throws GeneralSecurityException, IOException {
        var store = KeyStore.getInstance("JKS");
        store.load(null, null);
        var file = certificate.resolveSibling(certificate.getFileName() + ".jks");
        try (var in = Files.newInputStream(certificate);
                var out = Files.newOutputStream(file)) {
            store.setCertificateEntry(
                    "ca", CertificateFactory.getInstance("X.509").generateCertificate(in));
            store.store(out, new char[0]);
        }
        var before = System.setProperty(TRUST_STORE, file.toString());
        return () -> {
            if (before == null) System.clearProperty(TRUST_STORE);
            else System.setProperty(TRUST_STORE, before);
        };
    }

    /** Writes an object as PEM. */
    public void write(String file, Object content) {
        try (Writer out = Files.newBufferedWriter(directory.resolve(file));
                var pem = new JcaPEMWriter(out)) {
            pem.writeObject(content);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}

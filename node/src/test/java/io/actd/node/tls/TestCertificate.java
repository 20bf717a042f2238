package io.actd.node.tls;

import io.actd.testkit.TestCa;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.math.BigInteger;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.cert.X509Certificate;
import java.security.spec.MGF1ParameterSpec;
import java.security.spec.PSSParameterSpec;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Date;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509ExtendedKeyManager;
import org.bouncycastle.asn1.ASN1Encodable;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.ASN1Primitive;
import org.bouncycastle.asn1.pkcs.PKCSObjectIdentifiers;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.AlgorithmIdentifier;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.GeneralSubtree;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.asn1.x509.NameConstraints;
import org.bouncycastle.cert.X509CertificateHolder;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509v1CertificateBuilder;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.jcajce.io.OutputStreamFactory;
import org.bouncycastle.openssl.jcajce.JcaPEMWriter;
import org.bouncycastle.openssl.jcajce.JcaPKCS8Generator;
import org.bouncycastle.operator.ContentSigner;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;

/**
 * A certificate with its keys. Unlike those of {@link TestCa}, it can have any fault. It is signed at its first use.
 */
final class TestCertificate {
    private static final AtomicLong NEXT = new AtomicLong(1);

    private final TestCertificate issuer;
    private final Map<ASN1ObjectIdentifier, Extension> extensions = new LinkedHashMap<>();
    private BigInteger serial = BigInteger.valueOf(NEXT.getAndIncrement());
    private X500Name subject = new X500Name("CN=certificate " + serial);
    private KeyPair keys = TestCa.keys("EC", 256);
    private Instant notBefore = Instant.now().minus(Duration.ofDays(2));
    private Instant notAfter = Instant.now().plus(Duration.ofDays(2));
    private String signature = "SHA256withECDSA";
    private PSSParameterSpec pss;
    private boolean version1;
    private X509Certificate signed;

    private TestCertificate(TestCertificate issuer) {
        this.issuer = issuer == null ? this : issuer;
    }

    /** A self-signed CA. */
    static TestCertificate root() {
        return new TestCertificate(null).with(Extension.basicConstraints, true, new BasicConstraints(true));
    }

    /** A CA that this one issues. */
    TestCertificate ca() {
        return new TestCertificate(this).with(Extension.basicConstraints, true, new BasicConstraints(true));
    }

    /** A certificate for {@code localhost} that this one issues. */
    TestCertificate leaf() {
        return new TestCertificate(this).names(new GeneralName(GeneralName.dNSName, "localhost"));
    }

    TestCertificate named(String commonName) {
        subject = new X500Name("CN=" + commonName);
        return this;
    }

    TestCertificate withNameOf(TestCertificate other) {
        subject = other.subject;
        return this;
    }

    /** Makes it a renewed or cross-signed certificate of the other. */
    TestCertificate withNameAndKeysOf(TestCertificate other) {
        return withNameOf(other).keys(other.keys);
    }

    TestCertificate keys(KeyPair pair) {
        keys = pair;
        return this;
    }

    TestCertificate signedWith(String algorithm) {
        signature = algorithm;
        return this;
    }

    TestCertificate signedWithPss(String digest, int saltBytes) {
        pss = new PSSParameterSpec(digest, "MGF1", new MGF1ParameterSpec(digest), saltBytes, 1);
        return this;
    }

    TestCertificate version1() {
        version1 = true;
        return this;
    }

    TestCertificate negativeSerial() {
        serial = serial.negate();
        return this;
    }

    TestCertificate since(Instant start) {
        notBefore = start;
        return this;
    }

    TestCertificate until(Instant end) {
        notAfter = end;
        return this;
    }

    TestCertificate expired() {
        return until(Instant.now().minus(Duration.ofDays(1)));
    }

    TestCertificate notYetValid() {
        notBefore = Instant.now().plus(Duration.ofDays(1));
        return this;
    }

    TestCertificate pathLength(int intermediates) {
        return with(Extension.basicConstraints, true, new BasicConstraints(intermediates));
    }

    TestCertificate keyUsage(int bits) {
        return with(Extension.keyUsage, true, new KeyUsage(bits));
    }

    TestCertificate only(KeyPurposeId purpose) {
        return with(Extension.extendedKeyUsage, false, new ExtendedKeyUsage(purpose));
    }

    TestCertificate names(GeneralName... names) {
        return with(Extension.subjectAlternativeName, false, new GeneralNames(names));
    }

    TestCertificate permitting(GeneralName name) {
        return with(Extension.nameConstraints, true, new NameConstraints(subtrees(name), null));
    }

    TestCertificate excluding(GeneralName name) {
        return with(Extension.nameConstraints, true, new NameConstraints(null, subtrees(name)));
    }

    static GeneralSubtree[] subtrees(GeneralName name) {
        return new GeneralSubtree[] {new GeneralSubtree(name)};
    }

    TestCertificate with(ASN1ObjectIdentifier id, boolean critical, ASN1Encodable value) {
        try {
            extensions.put(id, Extension.create(id, critical, value));
            return this;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    TestCertificate without(ASN1ObjectIdentifier id) {
        extensions.remove(id);
        return this;
    }

    /** Returns this certificate and its issuers, without the root. */
    List<TestCertificate> chain() {
        var chain = new ArrayList<>(List.of(this));
        for (var next = issuer; next.issuer != next; next = next.issuer) chain.add(next);
        return chain;
    }

    /** Returns the self-signed certificate at the end of its chain. */
    TestCertificate top() {
        return issuer == this ? this : issuer.top();
    }

    X509Certificate x509() {
        try {
            if (signed == null) signed = new JcaX509CertificateConverter().getCertificate(sign());
            return signed;
        } catch (GeneralSecurityException | IOException | OperatorCreationException e) {
            throw new IllegalStateException(e);
        }
    }

    static X509Certificate[] x509(List<TestCertificate> certificates) {
        return certificates.stream().map(TestCertificate::x509).toArray(X509Certificate[]::new);
    }

    private X509CertificateHolder sign() throws GeneralSecurityException, IOException, OperatorCreationException {
        var signer = pss == null ? new JcaContentSignerBuilder(signature).build(issuer.keys.getPrivate()) : pssSigner();
        var from = Date.from(notBefore);
        var to = Date.from(notAfter);
        if (version1) {
            return new JcaX509v1CertificateBuilder(issuer.subject, serial, from, to, subject, keys.getPublic())
                    .build(signer);
        }
        var builder = new JcaX509v3CertificateBuilder(issuer.subject, serial, from, to, subject, keys.getPublic());
        for (var extension : extensions.values()) builder.addExtension(extension);
        return builder.build(signer);
    }

    /** Bouncy Castle's builder knows RSA-PSS only by the names of its own provider, which is slow to load. */
    private ContentSigner pssSigner() throws GeneralSecurityException, IOException {
        var signer = Signature.getInstance("RSASSA-PSS");
        signer.setParameter(pss);
        signer.initSign(issuer.keys.getPrivate());
        var parameters = ASN1Primitive.fromByteArray(signer.getParameters().getEncoded());
        return new ContentSigner() {
            @Override
            public AlgorithmIdentifier getAlgorithmIdentifier() {
                return new AlgorithmIdentifier(PKCSObjectIdentifiers.id_RSASSA_PSS, parameters);
            }

            @Override
            public OutputStream getOutputStream() {
                return OutputStreamFactory.createStream(signer);
            }

            @Override
            public byte[] getSignature() {
                try {
                    return signer.sign();
                } catch (GeneralSecurityException e) {
                    throw new IllegalStateException(e);
                }
            }
        };
    }

    static Path write(Path file, List<TestCertificate> certificates) throws IOException {
        return writePem(file, List.of(x509(certificates)));
    }

    Path writeKey(Path file) throws IOException {
        return writePem(file, List.of(new JcaPKCS8Generator(keys.getPrivate(), null)));
    }

    private static Path writePem(Path file, List<?> objects) throws IOException {
        try (var pem = new JcaPEMWriter(Files.newBufferedWriter(file))) {
            for (var object : objects) pem.writeObject(object);
        }
        return file;
    }

    /** Returns a context that presents this chain whichever CAs the other side asks for, as etcd's clients do. */
    static SSLContext presenting(List<TestCertificate> chain, TrustManager trust) throws GeneralSecurityException {
        var context = SSLContext.getInstance("TLS");
        context.init(new KeyManager[] {new OneChain(chain)}, new TrustManager[] {trust}, null);
        return context;
    }

    private static final class OneChain extends X509ExtendedKeyManager {
        private static final String ALIAS = "only";
        private final X509Certificate[] chain;
        private final PrivateKey key;

        OneChain(List<TestCertificate> chain) {
            this.chain = x509(chain);
            this.key = chain.getFirst().keys.getPrivate();
        }

        @Override
        public X509Certificate[] getCertificateChain(String alias) {
            return chain;
        }

        @Override
        public PrivateKey getPrivateKey(String alias) {
            return key;
        }

        @Override
        public String[] getClientAliases(String keyType, Principal[] issuers) {
            return new String[] {ALIAS};
        }

        @Override
        public String[] getServerAliases(String keyType, Principal[] issuers) {
            return new String[] {ALIAS};
        }

        @Override
        public String chooseClientAlias(String[] keyTypes, Principal[] issuers, Socket socket) {
            return ALIAS;
        }

        @Override
        public String chooseServerAlias(String keyType, Principal[] issuers, Socket socket) {
            return ALIAS;
        }

        @Override
        public String chooseEngineClientAlias(String[] keyTypes, Principal[] issuers, SSLEngine engine) {
            return ALIAS;
        }
    }
}

package io.actd.node.tls;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.google.common.primitives.Bytes;
import io.actd.grpc.auth.CommonName;
import io.actd.grpc.transport.ListenEndpoint;
import io.actd.protocol.Pem;
import io.actd.protocol.TlsException;
import io.actd.protocol.x509.CaTrustManager;
import io.actd.testkit.TestCa;
import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.OpenSslEngine;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.cert.CertificateExpiredException;
import java.security.cert.X509Certificate;
import java.security.interfaces.ECPublicKey;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import org.bouncycastle.asn1.ASN1Sequence;
import org.bouncycastle.asn1.DERSequence;
import org.bouncycastle.asn1.misc.NetscapeCertType;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.cert.X509CertificateHolder;
import org.bouncycastle.util.io.pem.PemObject;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** Spec OP-110 to OP-117. */
class TlsContextTest {
    /** With this, client ports test BoringSSL, and peer ports the JDK. */
    private static final TlsSettings.Protocol ANY =
            new TlsSettings.Protocol(List.of("TLSv1.2", "TLSv1.3"), List.of(), TlsSettings.Provider.BORINGSSL);

    /** Shared, because it takes long to generate. */
    private static final KeyPair RSA_KEYS = TestCa.keys("RSA", 2048);

    @TempDir
    Path directory;

    private TestCa ca;

    @BeforeEach
    void certificates() {
        ca = new TestCa(directory, "ca.crt");
        ca.issue("server", "server", "127.0.0.1", "*.example.com");
        ca.issue("client", "alice", "alice.example.com");
    }

    private static KeyPair keys(String algorithm, int bits) {
        return algorithm.equals("RSA") && bits == 2048 ? RSA_KEYS : TestCa.keys(algorithm, bits);
    }

    private Optional<TlsSettings.KeyFiles> files(String name) {
        return Optional.of(
                new TlsSettings.KeyFiles(directory.resolve(name + ".crt"), directory.resolve(name + ".key")));
    }

    private TlsSettings settings(String name) {
        return settings(name, "ca.crt");
    }

    private TlsSettings settings(String name, String trustedCa) {
        return new TlsSettings(
                files(name),
                Optional.empty(),
                new TlsSettings.Trust(
                        Optional.of(directory.resolve(trustedCa)), false, Optional.empty(), List.of(), List.of()),
                false,
                ANY);
    }

    private TlsSettings allowingOnly(List<String> commonNames, List<String> hostnames) {
        var all = settings("server");
        return new TlsSettings(
                all.certificate(),
                all.outgoing(),
                new TlsSettings.Trust(all.trust().trustedCa(), true, all.trust().crl(), commonNames, hostnames),
                false,
                ANY);
    }

    private static X509Certificate handshake(SSLEngine client, SSLEngine server) throws Exception {
        Handshake.between(client, server);
        return (X509Certificate) client.getSession().getPeerCertificates()[0];
    }

    @Test
    void mutualTls_authenticatesBothSides() throws Exception {
        var server = new TlsContext(settings("server")).server();
        var client = new TlsContext(settings("client")).client("node7.example.com", 1);
        assertEquals(
                "CN=server", handshake(client, server).getSubjectX500Principal().getName());
        var presented = (X509Certificate) server.getSession().getPeerCertificates()[0];
        assertEquals("alice", CommonName.of(presented));
        assertEquals("TLSv1.3", client.getSession().getProtocol());
    }

    @Test
    void hostWithoutADot_isSentAsServerName() throws Exception {
        var context = new TlsContext(settings("client"));
        assertEquals(
                List.of(new SNIHostName("etcd-0")),
                context.client("etcd-0", 1).getSSLParameters().getServerNames());
        for (var host : List.of("127.0.0.1", "::1", "etcd_0")) {
            assertNull(context.client(host, 1).getSSLParameters().getServerNames(), host);
        }
    }

    @Test
    void wrongHostOrUntrustedCa_isRejected() throws Exception {
        var lines = new ListAppender<ILoggingEvent>();
        lines.start();
        ((Logger) LoggerFactory.getLogger(CertificateVerifier.class)).addAppender(lines);
        var server = new TlsContext(settings("server"));
        var client = new TlsContext(settings("client"));
        assertThrows(SSLException.class, () -> handshake(client.client("example.org", 1), server.server()));
        new TestCa(directory, "other-ca.crt").issue("stranger", "alice", "127.0.0.1");
        var untrusted = new TlsContext(settings("stranger"));
        assertThrows(SSLException.class, () -> handshake(untrusted.client("127.0.0.1", 1), server.server()));
        assertTrue(lines.list.getFirst().getMessage().startsWith("rejected connection"), lines.list.toString());
    }

    @Test
    void allowedNames_rejectOtherCertificates() throws Exception {
        var client = new TlsContext(settings("client"));
        for (var allowed : List.of(
                allowingOnly(List.of("alice"), List.of()),
                allowingOnly(List.of(), List.of("x", "alice.example.com")))) {
            handshake(client.client("127.0.0.1", 1), new TlsContext(allowed).server());
        }
        for (var others :
                List.of(allowingOnly(List.of("bob"), List.of()), allowingOnly(List.of(), List.of("bob.example.com")))) {
            var server = new TlsContext(others).server();
            assertThrows(SSLException.class, () -> handshake(client.client("127.0.0.1", 1), server));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"ca.crt", "server.crt"})
    void certificateRevokedInTheSecondList_nextConnectionIsRejected(String corruptFile) throws Exception {
        ca.revoke("crl.der", 99);
        var all = settings("server");
        var server = new TlsContext(new TlsSettings(
                all.certificate(),
                all.outgoing(),
                new TlsSettings.Trust(
                        all.trust().trustedCa(), true, Optional.of(directory.resolve("crl.der")), List.of(), List.of()),
                false,
                ANY));
        var client = new TlsContext(settings("client"));
        handshake(client.client("127.0.0.1", 1), server.server());
        Files.delete(directory.resolve("crl.der"));
        Files.writeString(directory.resolve(corruptFile), "damaged");
        ca.revoke("first.der", 99);
        ca.revoke("second.der", 3); // the client's serial number; the CA has 1, the server 2
        Files.write(
                directory.resolve("crl.der"),
                Bytes.concat(
                        Files.readAllBytes(directory.resolve("first.der")),
                        Files.readAllBytes(directory.resolve("second.der"))));
        assertThrows(SSLException.class, () -> handshake(client.client("127.0.0.1", 1), server.server()));
    }

    @Test
    void renewedCertificate_isUsedOnceItsKeyMatches() throws Exception {
        var server = new TlsContext(settings("server"));
        var client = new TlsContext(settings("client"));
        ca.issue("renewed", "renewed", "127.0.0.1");
        replace("renewed.crt", "server.crt"); // the key comes later
        assertEquals(
                "CN=server",
                handshake(client.client("127.0.0.1", 1), server.server())
                        .getSubjectX500Principal()
                        .getName());
        replace("renewed.key", "server.key");
        assertEquals(
                "CN=renewed",
                handshake(client.client("127.0.0.1", 1), server.server())
                        .getSubjectX500Principal()
                        .getName());
    }

    /** Moves the file, so that the change is detected even with coarse timestamps. */
    private void replace(String from, String to) throws Exception {
        Files.move(directory.resolve(from), directory.resolve(to), java.nio.file.StandardCopyOption.REPLACE_EXISTING);
    }

    @ParameterizedTest
    @CsvSource({"RSA,2048,true", "RSA,2048,false", "EC,384,true", "EC,384,false", "Ed25519,0,true"})
    @Tag("slow")
    void keysOfAllKinds_areRead(String algorithm, int bits, boolean pkcs8) throws Exception {
        ca.issue("kind", "kind", Duration.ofDays(1), keys(algorithm, bits), pkcs8, "127.0.0.1");
        var client = new TlsContext(settings("client"));
        handshake(client.client("127.0.0.1", 1), new TlsContext(settings("kind")).server());
    }

    private static SSLEngine clientPort(TlsContext context) {
        return context.clientPort(ListenEndpoint.ALPN).newEngine(ByteBufAllocator.DEFAULT);
    }

    @ParameterizedTest
    @CsvSource({"RSA,2048,true", "EC,384,true", "EC,521,false", "Ed25519,0,false"})
    void clientPort_usesOpenSslForTheKeysThatItSupports(String algorithm, int bits, boolean openSsl) throws Exception {
        ca.issue("kind", "kind", Duration.ofDays(1), keys(algorithm, bits), true, "127.0.0.1");
        var client = new TlsContext(settings("client"));
        var server = new TlsContext(settings("kind"));
        assertEquals(openSsl, clientPort(server) instanceof OpenSslEngine);
        for (int i = 0; i < 2; i++) { // the second one may resume the session
            var engine = clientPort(server);
            handshake(client.client("127.0.0.1", 1), engine);
            assertEquals(
                    "alice", CommonName.of((X509Certificate) engine.getSession().getPeerCertificates()[0]));
        }
    }

    /** etcd 3.7.1 accepts these keys; netty-tcnative 2.0.86 does not. */
    @ParameterizedTest
    @CsvSource({"Ed25519,0,TLSv1.2", "Ed25519,0,TLSv1.3", "EC,521,TLSv1.2", "EC,521,TLSv1.3"})
    void clientKeyOfAnotherTypeThanItsCa_isAcceptedByDefault(String algorithm, int bits, String version)
            throws Exception {
        ca.issue("kind", "kind", Duration.ofDays(1), keys(algorithm, bits), true);
        var member = open(settings("server").trust(), version, TlsSettings.Provider.AUTO);
        for (var engine : List.of(clientPort(member), member.server())) {
            handshake(new TlsContext(settings("kind")).client("127.0.0.1", 1), engine);
            assertEquals("CN=kind", engine.getSession().getPeerPrincipal().getName());
        }
    }

    @ParameterizedTest
    @CsvSource({"AUTO,true", "BORINGSSL,true", "JDK,false"})
    void noClientCertificates_usesOpenSslUnlessTheJdkIsChosen(TlsSettings.Provider provider, boolean openSsl)
            throws Exception {
        var anybody = new TlsSettings.Trust(Optional.empty(), false, Optional.empty(), List.of(), List.of());
        assertEquals(openSsl, clientPort(open(anybody, "TLSv1.3", provider)) instanceof OpenSslEngine);
    }

    private TlsContext open(TlsSettings.Trust trust, String version, TlsSettings.Provider provider)
            throws TlsException {
        var protocol = new TlsSettings.Protocol(List.of(version), List.of(), provider);
        return new TlsContext(new TlsSettings(files("server"), Optional.empty(), trust, false, protocol));
    }

    /** The first value is the size of the key: BoringSSL serves the client port for 256 bits, the JDK for 521. */
    @ParameterizedTest
    @CsvSource({
        "256, leaf sub ca other",
        "256, leaf leaf sub sub",
        "256, leaf ca sub",
        "256, leaf sub namesake",
        "256, leaf sub namesake ca",
        "521, leaf other ca sub leaf"
    })
    void certificateFileThatIsNoStrictChain_worksOnBothSidesOfBothPorts(int bits, String content) throws Exception {
        ca.intermediate("sub.crt")
                .issue("leaf", "leaf", Duration.ofDays(1), TestCa.keys("EC", bits), true, "127.0.0.1");
        new TestCa(directory, "other.crt");
        var elsewhere = Files.createDirectory(directory.resolve("elsewhere"));
        new TestCa(elsewhere, "ca.crt");
        Files.move(elsewhere.resolve("ca.crt"), directory.resolve("namesake.crt"));
        write("leaf.crt", pem(content.split(" ")));
        var context = new TlsContext(settings("leaf"));
        assertEquals(bits == 256, clientPort(context) instanceof OpenSslEngine);
        handshake(context.client("127.0.0.1", 1), context.server());
        handshake(context.client("127.0.0.1", 1), clientPort(context));
    }

    @Test
    void untrustedLeafFollowedByTrustedCertificates_isRejected() throws Exception {
        new TestCa(directory, "other.crt").issue("stranger", "alice", "127.0.0.1");
        write("stranger.crt", pem("stranger", "client", "ca", "other"));
        assertRejected(new TlsContext(settings("stranger")), new TlsContext(settings("server")));
    }

    @Test
    void caFileChanged_appliesToTheNextConnectionInBothDirections() throws Exception {
        var member = new TlsContext(settings("server"));
        new TestCa(directory, "next.crt").issue("renewed", "renewed", "127.0.0.1");
        write("both.crt", pem("ca", "next"));
        var old = new TlsContext(settings("server", "both.crt"));
        var renewed = new TlsContext(settings("renewed", "both.crt"));
        assertRejected(renewed, member);
        write("ca.crt", pem("both"));
        assertAccepted(renewed, member);
        assertAccepted(old, member);
        write("ca.crt", pem("next"));
        assertRejected(old, member); // although it has a session to resume
        assertAccepted(renewed, member);
    }

    @Test
    void caFileBrokenOrHalfWritten_keepsTheLastGoodOne() throws Exception {
        new TestCa(directory, "next.crt");
        write("good.crt", pem("ca"));
        var member = new TlsContext(settings("server"));
        var other = new TlsContext(settings("server", "good.crt"));
        var next = pem("next");
        var good = pem("good");
        for (var broken : List.of(
                "", next + good.substring(0, 8), next + good.substring(0, 200), next + good.replace("MII", "*"))) {
            write("ca.crt", broken);
            assertAccepted(other, member);
        }
        Files.delete(directory.resolve("ca.crt"));
        assertAccepted(other, member);
    }

    /**
     * Extensions that common recipes give to a certificate. Go ignores them, and the JDK would reject the certificate.
     */
    static Stream<Extension> ignoredExtensions() {
        return Stream.of(
                TestCa.keyUsage(KeyUsage.keyEncipherment | KeyUsage.dataEncipherment),
                TestCa.netscapeType(NetscapeCertType.sslServer),
                TestCa.netscapeType(NetscapeCertType.sslClient));
    }

    @ParameterizedTest
    @MethodSource("ignoredExtensions")
    @Tag("slow")
    void extensionThatEtcdIgnores_worksOnBothSidesOfBothPorts(Extension extension) throws Exception {
        var sub = ca.intermediate("sub.crt")
                .withExtensions(
                        extension,
                        TestCa.extendedKeyUsage(KeyPurposeId.id_kp_serverAuth, KeyPurposeId.id_kp_clientAuth));
        for (var keys : List.of(RSA_KEYS, TestCa.keys("EC", 256))) {
            sub.issue("server", "server", Duration.ofDays(1), keys, true, "127.0.0.1");
            write("server.crt", pem("server", "sub"));
            var other = new TlsContext(settings("server"));
            for (var version : List.of("TLSv1.2", "TLSv1.3")) {
                assertAccepted(other, open(settings("server").trust(), version, TlsSettings.Provider.AUTO));
                var anybody = new TlsSettings.Trust(Optional.empty(), false, Optional.empty(), List.of(), List.of());
                handshake(other.client("127.0.0.1", 4), clientPort(open(anybody, version, TlsSettings.Provider.AUTO)));
            }
        }
    }

    @ParameterizedTest
    @MethodSource("ignoredExtensions")
    void extensionThatEtcdIgnores_waivesNoOtherCheck(Extension extension) throws Exception {
        var member = open(settings("server").trust(), "TLSv1.3", TlsSettings.Provider.AUTO);
        ca.withExtensions(extension).issue("valid", "alice", "127.0.0.1");
        var valid = new TlsContext(settings("valid"));
        assertAccepted(valid, member);
        assertThrows(SSLException.class, () -> handshake(member.client("example.org", 4), valid.server()));
        var onlyBob = new TlsContext(allowingOnly(List.of("bob"), List.of()));
        assertThrows(SSLException.class, () -> handshake(valid.client("127.0.0.1", 5), onlyBob.server()));

        new TestCa(directory, "forged.crt", "CN=ca.crt")
                .withExtensions(extension)
                .issue("stranger", "alice", "127.0.0.1");
        write("stranger.crt", pem("stranger", "forged"));
        assertRejected(new TlsContext(settings("stranger")), member);

        ca.withExtensions(extension, TestCa.extendedKeyUsage(KeyPurposeId.id_kp_codeSigning))
                .issue("signer", "alice", "127.0.0.1");
        assertRejected(new TlsContext(settings("signer")), member);

        // A member does not load an expired certificate, so this one is passed to the trust manager.
        ca.withExtensions(extension).issue("expired", "alice", Duration.ofMinutes(-1), TestCa.keys("EC", 256), true);
        var trust = new CaTrustManager(Pem.certificates(directory.resolve("ca.crt")));
        var expired = Pem.certificates(directory.resolve("expired.crt")).toArray(X509Certificate[]::new);
        assertThrows(
                CertificateExpiredException.class, () -> trust.checkClientTrusted(expired, "EC", (SSLEngine) null));
    }

    @Test
    void caWithoutASubject_errorNamesTheRemedy() throws Exception { // cert-manager#3634
        var named = new X509CertificateHolder(
                Pem.certificates(directory.resolve("ca.crt")).getFirst().getEncoded());
        ca.write("nameless.crt", withoutNames(named));
        var error = assertThrows(TlsException.class, () -> new TlsContext(settings("server", "nameless.crt")));
        assertTrue(String.valueOf(error.getMessage()).contains("Create a CA with a subject"), error.getMessage());
    }

    /** Bouncy Castle refuses to build such a certificate. Its signature does not matter, because it is never parsed. */
    private static PemObject withoutNames(X509CertificateHolder certificate) throws IOException {
        var parts = ASN1Sequence.getInstance(certificate.getEncoded()).toArray();
        var fields = ASN1Sequence.getInstance(parts[0]).toArray();
        fields[3] = fields[5] = new DERSequence(); // the issuer and the subject
        parts[0] = new DERSequence(fields);
        return new PemObject("CERTIFICATE", new DERSequence(parts).getEncoded());
    }

    private static void assertAccepted(TlsContext other, TlsContext member) throws Exception {
        handshake(other.client("127.0.0.1", 1), clientPort(member));
        handshake(other.client("127.0.0.1", 2), member.server());
        handshake(member.client("127.0.0.1", 3), other.server());
    }

    private static void assertRejected(TlsContext other, TlsContext member) {
        assertThrows(SSLException.class, () -> handshake(other.client("127.0.0.1", 1), clientPort(member)));
        assertThrows(SSLException.class, () -> handshake(other.client("127.0.0.1", 2), member.server()));
        assertThrows(SSLException.class, () -> handshake(member.client("127.0.0.1", 3), other.server()));
    }

    private String pem(String... certificates) throws Exception {
        var text = new StringBuilder();
        for (var name : certificates) text.append(Files.readString(directory.resolve(name + ".crt")));
        return text.toString();
    }

    private void write(String file, String content) throws Exception {
        Files.writeString(directory.resolve("new"), content);
        replace("new", file);
    }

    @Test
    void clientPort_rejectsCertificatesThatAreNotAllowed() throws Exception {
        var client = new TlsContext(settings("client"));
        handshake(client.client("127.0.0.1", 1), clientPort(new TlsContext(allowingOnly(List.of("alice"), List.of()))));
        var server = clientPort(new TlsContext(allowingOnly(List.of("bob"), List.of())));
        assertThrows(SSLException.class, () -> handshake(client.client("127.0.0.1", 1), server));
    }

    @ParameterizedTest
    @EnumSource
    void configuredVersionAndSuite_areNegotiated(TlsSettings.Provider provider) throws Exception { // spec LM-3
        var all = settings("server");
        var suite = CipherSuites.find("TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305").orElseThrow();
        var protocol = new TlsSettings.Protocol(List.of("TLSv1.2"), List.of(suite), provider);
        var server = new TlsContext(new TlsSettings(
                all.certificate(),
                all.outgoing(),
                new TlsSettings.Trust(all.trust().trustedCa(), true, all.trust().crl(), List.of(), List.of()),
                false,
                protocol));
        var client = new TlsContext(settings("client")).client("127.0.0.1", 1);
        handshake(client, clientPort(server));
        assertEquals("TLSv1.2", client.getSession().getProtocol());
        assertEquals(
                "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256",
                client.getSession().getCipherSuite());
    }

    @Test
    void selfSignedFileLeftEmptyByPowerLoss_isGeneratedAgain() throws Exception {
        var fixtures = directory.resolve("interrupted");
        var files = SelfSignedCertificate.loadOrCreate(fixtures, List.of("127.0.0.1"), 1);
        for (var file : List.of(files.certificate(), files.key())) {
            Files.write(file, new byte[0]);
            assertDoesNotThrow(
                    () -> KeyMaterial.read(SelfSignedCertificate.loadOrCreate(fixtures, List.of("127.0.0.1"), 1)));
        }
    }

    @Test
    void selfSignedCertificate_isReusedAndAccepted() throws Exception {
        var made = SelfSignedCertificate.loadOrCreate(directory.resolve("fixtures"), List.of("127.0.0.1"), 1);
        var before = Files.readString(made.certificate());
        assertEquals(made, SelfSignedCertificate.loadOrCreate(directory.resolve("fixtures"), List.of("127.0.0.1"), 1));
        assertEquals(before, Files.readString(made.certificate()));
        var settings = new TlsSettings(
                Optional.of(made),
                Optional.empty(),
                new TlsSettings.Trust(Optional.empty(), false, Optional.empty(), List.of(), List.of()),
                true,
                ANY);
        var context = new TlsContext(settings);
        handshake(context.client("anywhere", 1), context.server());
        // BoringSSL clients do not support P-521, which etcd uses.
        var key = (ECPublicKey) Pem.certificates(made.certificate()).getFirst().getPublicKey();
        assertEquals(256, key.getParams().getCurve().getField().getFieldSize());
    }

    @Test
    void invalidFiles_errorNamesFileAndReason() throws Exception {
        ca.issue("expired", "x", Duration.ofMinutes(-1), TestCa.keys("EC", 256), true);
        Files.writeString(directory.resolve("empty.crt"), "");
        Files.copy(directory.resolve("client.crt"), directory.resolve("mixed.crt"));
        Files.copy(directory.resolve("server.key"), directory.resolve("mixed.key"));
        assertOpenFails("missing", "missing.crt: no such file or directory");
        assertOpenFails("expired", "expired.crt: the certificate has expired at ");
        assertOpenFails("empty", "empty.crt: holds no certificate in PEM format");
        assertOpenFails("mixed", "mixed.key: the private key does not belong to the certificate in ");
    }

    private void assertOpenFails(String name, String reason) {
        var error = assertThrows(TlsException.class, () -> new TlsContext(settings(name)));
        assertTrue(String.valueOf(error.getMessage()).contains(reason), error.getMessage());
    }
}

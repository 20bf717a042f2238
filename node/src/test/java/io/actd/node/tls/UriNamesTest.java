package io.actd.node.tls;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.actd.actors.peer.transport.PeerSecret;
import io.actd.grpc.auth.CertificateUser;
import io.actd.grpc.auth.ClientCertificate;
import io.actd.node.config.NodeConfig;
import io.actd.protocol.Pem;
import io.actd.testkit.TestCa;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSession;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Which certificates a URI name admits, and which user it names. */
class UriNamesTest {
    private static final Duration HOUR = Duration.ofHours(1);
    private static final String MEMBER = "spiffe://td/actd";

    @TempDir
    Path dir;

    private TestCa ca;

    @BeforeEach
    void createCa() {
        ca = new TestCa(dir, "ca.crt");
        ca.issueSvid("member", HOUR, MEMBER);
    }

    @ParameterizedTest
    @CsvSource({
        "spiffe://td/a,   spiffe://td/a,               true",
        "spiffe://td/a,   spiffe://td/A,               false",
        "spiffe://td/a,   spiffe://td/a/b,             false",
        "spiffe://td/a,   spiffe://td/a spiffe://td/b, false",
        "spiffe://td/a/*, spiffe://td/a/b/.c,          true",
        "spiffe://td/a/*, spiffe://td/a,               false",
        "spiffe://td/a/*, spiffe://td/a/,              false",
        "spiffe://td/a/*, spiffe://td/ab,              false",
        "spiffe://td/a/*, spiffe://td/a/../b,          false",
        "spiffe://td/a/*, spiffe://td/a/%2e%2e/b,      false",
        "spiffe://td/*,   spiffe://td.other/a,         false",
        "spiffe://td/*,   td,                          false"
    })
    void pattern_matchesOnlyItsUris(String pattern, String names, boolean matches) throws Exception {
        assertEquals(matches, new AllowedUris(List.of(pattern)).matches(certificate(names)));
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "*", "td/a", "spiffe://*", "spiffe://td*", "spiffe://td/*/a", "spiffe://td/a b"})
    void malformedPattern_isRejected(String pattern) {
        assertThrows(IllegalArgumentException.class, () -> new AllowedUris(List.of(pattern)));
    }

    @ParameterizedTest
    @CsvSource({
        "CN,        spiffe://td/App,             alice",
        "URI,       spiffe://td/App,             spiffe://td/App",
        "URI,       localhost,                   ''",
        "URI,       spiffe://td/a spiffe://td/b, ''",
        "URI_OR_CN, spiffe://td/App,             spiffe://td/App",
        "URI_OR_CN, localhost,                   alice",
        "URI_OR_CN, spiffe://td/a spiffe://td/b, ''"
    })
    void certificateOfAlice_namesTheUser(CertificateUser source, String names, String user) throws Exception {
        assertEquals(user, source.nameIn(ClientCertificate.of(certificate(names))));
    }

    @Test
    void peersWithOnlyAnAllowedUri_connect() throws Exception {
        var session = connect(peer("member", MEMBER, ""), peer("member", MEMBER, ""));

        assertEquals(new ClientCertificate("", "", List.of(MEMBER), "2"), ClientCertificate.of(session));
        assertSame(ClientCertificate.of(session), ClientCertificate.of(session));
        assertNull(CertificateUser.of(session));
    }

    @Test
    void allowedUriBesideAForeignHost_connects() {
        ca.issueSvid("named", HOUR, MEMBER, "192.0.2.1");
        assertDoesNotThrow(() -> connect(peer("named", MEMBER, ""), peer("named", MEMBER, "")));
    }

    @Test
    void withoutTheFlag_uriDoesNotReplaceTheHost() {
        assertThrows(SSLException.class, () -> connect(peer("member", "", ""), peer("member", "", "")));
    }

    @Test
    void otherWorkloadWithTheRightHost_isRefusedOnBothSides() {
        ca.issueSvid("other", HOUR, "spiffe://td/other", "127.0.0.1");
        var member = peer("member", MEMBER, "");
        var other = peer("other", "spiffe://td/*", "");

        assertThrows(SSLException.class, () -> connect(other, member));
        assertThrows(SSLException.class, () -> connect(member, other));
    }

    @Test
    void allowedUriFromAnotherCa_isRefusedOnBothSides() {
        new TestCa(dir, "foreign.crt", "CN=ca.crt").issueSvid("forged", HOUR, MEMBER);
        var member = peer("member", MEMBER, "");
        var forged = peer("forged", MEMBER, "");

        assertThrows(SSLException.class, () -> connect(forged, member));
        assertThrows(SSLException.class, () -> connect(member, forged));
    }

    @Test
    void allowedCommonNameBesideUris_stillNeedsItsHost() throws Exception {
        ca.issue("old", "peer", "127.0.0.1");
        ca.issue("elsewhere", "peer", "192.0.2.1");
        var member = peer("member", MEMBER, "peer");

        connect(member, peer("old", MEMBER, "peer"));
        connect(peer("old", MEMBER, "peer"), member);
        assertThrows(SSLException.class, () -> connect(member, peer("elsewhere", MEMBER, "peer")));
    }

    private X509Certificate certificate(String names) throws Exception {
        ca.issue("alice", "alice", names.split(" "));
        return Pem.certificates(dir.resolve("alice.crt")).getFirst();
    }

    private PeerTls peer(String file, String allowedUri, String allowedCn) {
        var flags = Map.of(
                "peer-cert-file", dir.resolve(file + ".crt").toString(),
                "peer-key-file", dir.resolve(file + ".key").toString(),
                "peer-trusted-ca-file", dir.resolve("ca.crt").toString(),
                "peer-cert-allowed-uri", allowedUri,
                "peer-cert-allowed-cn", allowedCn);
        return new PeerTls(
                () -> new TlsContext(NodeConfig.parse(flags).security().peers()),
                () -> List.of("127.0.0.1"),
                PeerSecret.NONE);
    }

    /** Returns the server's session. */
    private static SSLSession connect(PeerTls from, PeerTls to) throws SSLException {
        var server = to.server();
        Handshake.between(from.client("127.0.0.1", 1), server);
        to.verifyClient(server.getSession(), new InetSocketAddress("127.0.0.1", 1));
        return server.getSession();
    }
}

package io.actd.node.tls;

import static io.actd.node.tls.ChainTable.dns;
import static io.actd.node.tls.ChainTable.ip;
import static io.actd.node.tls.TestCertificate.root;
import static io.actd.node.tls.TestCertificate.x509;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.protocol.TlsErrors;
import io.actd.protocol.x509.CaTrustManager;
import io.actd.testkit.TestCa;
import java.security.KeyStore;
import java.security.cert.CertificateException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralSubtree;
import org.bouncycastle.asn1.x509.NameConstraints;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.FieldSource;

/** The verdicts of actd's verifier. {@link EtcdVerdictsTest} shows that those of the table are etcd's. */
class CaTrustManagerTest {
    private static final String ACCEPTED = "accepted";

    private static String clientVerdict(List<TestCertificate> trusted, List<TestCertificate> presented) {
        try {
            new CaTrustManager(List.of(x509(trusted))).checkClientTrusted(x509(presented), "EC", (SSLEngine) null);
            return ACCEPTED;
        } catch (CertificateException e) {
            return e.getMessage();
        }
    }

    private static String serverVerdict(List<TestCertificate> trusted, List<TestCertificate> presented, String host)
            throws Exception {
        var engine = SSLContext.getDefault().createSSLEngine(host, 1);
        var parameters = engine.getSSLParameters();
        parameters.setEndpointIdentificationAlgorithm("HTTPS");
        engine.setSSLParameters(parameters);
        try {
            new CaTrustManager(List.of(x509(trusted))).checkServerTrusted(x509(presented), "UNKNOWN", engine);
            return ACCEPTED;
        } catch (CertificateException e) {
            return new TlsErrors("--cacert", "--cert").explain(e).orElseThrow();
        }
    }

    private static void assertContains(String expected, String verdict) {
        assertTrue(verdict.contains(expected), verdict);
    }

    @ParameterizedTest
    @FieldSource("io.actd.node.tls.ChainTable#ROWS")
    void chainOfTheTable_getsItsVerdict(ChainTable.Row row) throws Exception {
        var client = clientVerdict(row.trusted(), row.presented());
        assertEquals(row.isClientAccepted(), client.equals(ACCEPTED), row + " as a client: " + client);
        var server = serverVerdict(row.trusted(), row.presented(), row.host());
        assertEquals(row.isServerAccepted(), server.equals(ACCEPTED), row + " as a server: " + server);
    }

    /** This is why actd has a trust manager of its own (ADR 32). */
    @Test
    void trustManagerOfTheJdk_differsFromEtcdInBothDirections() throws Exception {
        var leaked = new ArrayList<ChainTable.Row>();
        var refused = new ArrayList<ChainTable.Row>();
        for (var row : ChainTable.ROWS) {
            boolean accepted = isClientAcceptedByTheJdk(row);
            if (accepted != row.isClientAccepted()) (accepted ? leaked : refused).add(row);
        }
        System.out.println(
                ChainTable.ROWS.size() + " chains; only the JDK accepts " + leaked + "; only etcd accepts " + refused);
        assertNotEquals(List.of(), leaked);
        assertNotEquals(List.of(), refused);
    }

    private static boolean isClientAcceptedByTheJdk(ChainTable.Row row) throws Exception {
        var store = KeyStore.getInstance(KeyStore.getDefaultType());
        store.load(null, null);
        for (var trusted : x509(row.trusted())) store.setCertificateEntry("ca" + store.size(), trusted);
        var factory = TrustManagerFactory.getInstance("PKIX");
        factory.init(store);
        try {
            ((X509TrustManager) factory.getTrustManagers()[0]).checkClientTrusted(x509(row.presented()), "EC");
            return true;
        } catch (CertificateException e) {
            return false;
        }
    }

    @ParameterizedTest
    @CsvSource({
        "db.team.example, true",
        "DB.team.example., true",
        "a.db.team.example, false",
        "team.example, false",
        "etcd_1, true",
        "::1, true",
        "[0:0::1], true",
        "[::1%lo], true",
        "::2, false"
    })
    void host_mustMatchAnAlternativeName(String host, boolean accepted) throws Exception {
        var leaf = root().leaf().names(dns("*.team.example"), dns("etcd_1"), ip("::1"));
        assertEquals(
                accepted, serverVerdict(List.of(leaf.top()), leaf.chain(), host).equals(ACCEPTED));
    }

    @Test
    void refusal_namesTheCertificateAtFault() throws Exception {
        var leaf = root().named("old").expired().leaf();
        assertContains("\"CN=old\" has expired at", serverVerdict(List.of(leaf.top()), leaf.chain(), "localhost"));
        assertContains("specify the CA with --cacert", serverVerdict(List.of(root()), leaf.chain(), "localhost"));
        var weak = root().leaf().named("we\u001bak").keys(TestCa.keys("RSA", 768));
        assertContains("\"CN=we?ak\" has a weak", clientVerdict(List.of(weak.top()), weak.chain()));
    }

    @Test
    void chainWithCountlessPaths_isGivenUp() {
        var top = root();
        var presented = new ArrayList<TestCertificate>();
        for (int level = 0; level < 20; level++) {
            var ca = top.ca();
            presented.addAll(List.of(ca, top.ca().withNameAndKeysOf(ca)));
            top = ca;
        }
        presented.addFirst(top.leaf());
        assertContains("among the first 100 candidates", clientVerdict(List.of(root()), presented));
    }

    @Test
    void tooManyNamesAndConstraints_areNotCompared() {
        var names = IntStream.range(0, 501).mapToObj(i -> dns("h" + i)).toList();
        var subtrees = names.stream().map(GeneralSubtree::new).toArray(GeneralSubtree[]::new);
        var leaf = root().with(Extension.nameConstraints, true, new NameConstraints(subtrees, null))
                .leaf()
                .names(names.toArray(GeneralName[]::new));
        assertContains("too many name constraints", clientVerdict(List.of(leaf.top()), leaf.chain()));
    }
}

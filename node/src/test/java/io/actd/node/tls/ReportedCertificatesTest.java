package io.actd.node.tls;

import static java.time.temporal.ChronoUnit.DAYS;
import static java.time.temporal.ChronoUnit.HOURS;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.actd.extensions.api.KeyFileReport;
import io.actd.node.config.NodeConfig;
import io.actd.protocol.peer.PeerProto.CertificateValidity;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Which certificates of a chain and of a CA bundle the doctor watches for their expiry. */
class ReportedCertificatesTest {
    @TempDir
    Path dir;

    private final Instant now = Instant.now();
    private final TestCertificate root = lasting(TestCertificate.root(), 1000);

    private TestCertificate lasting(TestCertificate certificate, int days) {
        return certificate.since(now.minus(365, DAYS)).until(now.plus(days, DAYS));
    }

    private void expect(List<TestCertificate> chain, List<TestCertificate> bundle, TestCertificate... expected)
            throws Exception {
        var config = NodeConfig.parse(Map.of(
                "cert-file",
                        TestCertificate.write(dir.resolve("own.crt"), chain).toString(),
                "key-file", chain.getFirst().writeKey(dir.resolve("own.key")).toString(),
                "trusted-ca-file",
                        TestCertificate.write(dir.resolve("ca.crt"), bundle).toString()));
        var report = new KeyFileReport(now);
        new TlsContext(config.security().clients()).checkKeyFiles("--", "--client-crl-file", report);
        assertEquals(
                List.of(expected).stream()
                        .map(each -> each.x509().getNotAfter().getTime())
                        .toList(),
                report.certificates().stream()
                        .map(CertificateValidity::getNotAfterMillis)
                        .toList());
    }

    @Test
    void shortLivedLeaf_doesNotHideItsIntermediate() throws Exception {
        var intermediate = lasting(root.ca(), 10);
        var leaf = intermediate.leaf().since(now).until(now.plus(1, HOURS));
        expect(List.of(leaf, intermediate), List.of(root), leaf, intermediate, root);
    }

    @Test
    void successorWithTheSameNameAndAnotherKey_doesNotHideTheIssuer() throws Exception {
        var old = lasting(TestCertificate.root().withNameOf(root), 10);
        var leaf = old.leaf();
        expect(List.of(leaf), List.of(old, root), leaf, old, root);
    }

    @Test
    void renewedIssuer_replacesTheOldOne() throws Exception {
        var old = lasting(TestCertificate.root().withNameAndKeysOf(root), 10);
        var leaf = old.leaf();
        expect(List.of(leaf), List.of(old, root), leaf, root);
    }

    @Test
    void caThatOnlyClientsDependOn_isReported() throws Exception {
        var ofClients = lasting(TestCertificate.root(), 10);
        var leaf = root.leaf();
        expect(List.of(leaf), List.of(root, ofClients), leaf, root, ofClients);
    }

    @Test
    void casThatAreOutOfUse_areLeftOut() throws Exception {
        var expired = lasting(TestCertificate.root(), -1);
        var rotated = TestCertificate.root().since(now.minus(23, HOURS)).until(now.plus(1, HOURS));
        var leaf = root.leaf();
        expect(List.of(leaf), List.of(expired, rotated, root), leaf, root);
    }
}

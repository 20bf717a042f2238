package io.actd.node.tls;

import static io.actd.node.tls.ChainTable.Accepted.BOTH;
import static io.actd.node.tls.ChainTable.Accepted.CLIENT;
import static io.actd.node.tls.ChainTable.Accepted.NEITHER;
import static io.actd.node.tls.ChainTable.Accepted.SERVER;
import static io.actd.node.tls.TestCertificate.root;
import static org.bouncycastle.asn1.x509.KeyPurposeId.anyExtendedKeyUsage;
import static org.bouncycastle.asn1.x509.KeyPurposeId.id_kp_clientAuth;
import static org.bouncycastle.asn1.x509.KeyPurposeId.id_kp_codeSigning;
import static org.bouncycastle.asn1.x509.KeyPurposeId.id_kp_serverAuth;

import io.actd.testkit.TestCa;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.DERNull;
import org.bouncycastle.asn1.misc.MiscObjectIdentifiers;
import org.bouncycastle.asn1.misc.NetscapeCertType;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.CRLDistPoint;
import org.bouncycastle.asn1.x509.CertificatePolicies;
import org.bouncycastle.asn1.x509.DistributionPoint;
import org.bouncycastle.asn1.x509.DistributionPointName;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.asn1.x509.NameConstraints;
import org.bouncycastle.asn1.x509.PolicyConstraints;
import org.bouncycastle.asn1.x509.PolicyInformation;

/** Chains with etcd's verdict. The rows share no CA, so one CA file can hold the trusted certificates of all. */
final class ChainTable {
    /** As what a chain is accepted. */
    enum Accepted {
        BOTH,
        CLIENT,
        SERVER,
        NEITHER
    }

    /** @param host the name by which a client knows the server; it must stand for the loopback address */
    record Row(String name, Accepted as, List<TestCertificate> trusted, List<TestCertificate> presented, String host) {
        boolean isClientAccepted() {
            return as == BOTH || as == CLIENT;
        }

        boolean isServerAccepted() {
            return as == BOTH || as == SERVER;
        }

        @Override
        public String toString() {
            return name;
        }
    }

    private static final GeneralName LOCALHOST = dns("localhost");
    private static final ASN1ObjectIdentifier PRIVATE_OID = new ASN1ObjectIdentifier("1.3.6.1.4.1.32473.1");

    static final List<Row> ROWS = new ChainTable().build();

    private final List<Row> rows = new ArrayList<>();

    private ChainTable() {}

    private List<Row> build() {
        dates();
        issuers();
        usages();
        dnsConstraints();
        otherConstraints();
        algorithms();
        extensions();
        trustedBelowTheRoot();
        candidates();
        hosts();
        return List.copyOf(rows);
    }

    private void dates() {
        row("valid leaf", BOTH, root().leaf());
        row("valid leaf below two intermediates", BOTH, root().ca().ca().leaf());
        row("expired leaf", NEITHER, root().leaf().expired());
        row("future leaf", NEITHER, root().leaf().notYetValid());
        row("expired intermediate", NEITHER, root().ca().expired().leaf());
        row("expired root", NEITHER, root().expired().leaf());
        row("future root", NEITHER, root().notYetValid().leaf());
    }

    private void issuers() {
        var noCa = new BasicConstraints(false);
        row(
                "root without basic constraints",
                NEITHER,
                root().without(Extension.basicConstraints)
                        .keyUsage(KeyUsage.keyCertSign)
                        .leaf());
        row(
                "root that is no CA",
                NEITHER,
                root().with(Extension.basicConstraints, true, noCa).leaf());
        row("leaf as issuer", NEITHER, root().leaf().leaf());
        row("root of version 1", BOTH, root().version1().leaf());
        row("intermediate of version 1", NEITHER, root().ca().version1().leaf());
        row("leaf of version 1", CLIENT, root().leaf().version1());
        row("root with path length 0", BOTH, root().pathLength(0).leaf());
        row(
                "intermediate below path length 0",
                NEITHER,
                root().pathLength(0).ca().leaf());
        row("intermediate below path length 1", BOTH, root().pathLength(1).ca().leaf());
        row(
                "path length of an intermediate exceeded",
                NEITHER,
                root().ca().pathLength(0).ca().leaf());
        var flat = root().pathLength(0);
        row(
                "self-issued intermediate below path length 0",
                NEITHER,
                flat.ca().withNameOf(flat).leaf());
    }

    private void usages() {
        row(
                "root without keyCertSign",
                NEITHER,
                root().keyUsage(KeyUsage.digitalSignature).leaf());
        row(
                "intermediate without keyCertSign",
                NEITHER,
                root().ca().keyUsage(KeyUsage.cRLSign).leaf());
        row("leaf without digitalSignature", BOTH, root().leaf().keyUsage(KeyUsage.keyEncipherment));
        var mailOnly = new NetscapeCertType(NetscapeCertType.smime);
        row("Netscape type", BOTH, root().leaf().with(MiscObjectIdentifiers.netscapeCertType, false, mailOnly));
        row("leaf for servers", SERVER, root().leaf().only(id_kp_serverAuth));
        row("leaf for clients", CLIENT, root().leaf().only(id_kp_clientAuth));
        row("leaf for code", NEITHER, root().leaf().only(id_kp_codeSigning));
        row("leaf for any use", BOTH, root().leaf().only(anyExtendedKeyUsage));
        row(
                "intermediate for servers",
                SERVER,
                root().ca().only(id_kp_serverAuth).leaf());
        row("root for servers", SERVER, root().only(id_kp_serverAuth).leaf());
        row("root for clients", CLIENT, root().only(id_kp_clientAuth).leaf().only(anyExtendedKeyUsage));
        row("root for any use", CLIENT, root().only(anyExtendedKeyUsage).leaf().only(id_kp_clientAuth));
    }

    private void dnsConstraints() {
        var team = dns("team.example");
        row("name that the root permits", BOTH, root().permitting(LOCALHOST).leaf());
        row(
                "name that the root does not permit",
                NEITHER,
                root().permitting(team).leaf());
        row(
                "name that an intermediate does not permit",
                NEITHER,
                root().ca().permitting(team).ca().leaf());
        row(
                "second name not permitted",
                NEITHER,
                root().permitting(LOCALHOST).leaf().names(LOCALHOST, team));
        row(
                "intermediate widens the names",
                NEITHER,
                root().permitting(team).ca().permitting(LOCALHOST).leaf());
        row(
                "name of an intermediate",
                NEITHER,
                root().permitting(LOCALHOST).ca().names(team).leaf());
        row(
                "name of the constrained CA itself",
                BOTH,
                root().ca().permitting(LOCALHOST).names(team).leaf());
        var alice = root().ca().permitting(team).leaf().named("alice");
        row("common name outside the domain", CLIENT, alice.without(Extension.subjectAlternativeName));
        permits("subdomain", CLIENT, team, dns("DB.Team.example"));
        permits("mere suffix", NEITHER, team, dns("otherteam.example"));
        permits("subdomain after a dot", CLIENT, dns(".team.example"), dns("db.team.example"));
        permits("domain itself after a dot", NEITHER, dns(".team.example"), team);
        permits("wildcard in the domain", CLIENT, team, dns("*.team.example"));
        excludes("excluded subdomain", NEITHER, team, dns("db.team.example"));
        excludes("name that is not excluded", BOTH, team, LOCALHOST);
        excludes("wildcard over an excluded name", NEITHER, dns("db.team.example"), dns("*.team.example"));
        excludes("excluded name with a final dot", NEITHER, team, dns("team.example."));
        excludes("all names excluded", NEITHER, dns(""), LOCALHOST);
    }

    private void otherConstraints() {
        permits("address in the network", CLIENT, ip("10.0.0.0/9"), ip("10.127.0.1"));
        permits("address outside the network", NEITHER, ip("10.0.0.0/9"), ip("10.128.0.1"));
        permits("address of another family", NEITHER, ip("0.0.0.0/0"), ip("::1"));
        permits("address under a DNS constraint", CLIENT, dns("team.example"), ip("10.0.0.1"));
        excludes("excluded address", NEITHER, ip("fd00::/8"), ip("fd00::1"));
        permits("mailbox in a subdomain", CLIENT, email("team.example"), email("a@mail.team.example"));
        permits("mailbox in another domain", NEITHER, email("team.example"), email("a@other.example"));
        permits("the permitted mailbox", CLIENT, email("a@team.example"), email("a@TEAM.example"));
        permits("another mailbox", NEITHER, email("a@team.example"), email("A@team.example"));
        permits("URI in a subdomain", CLIENT, uri("team.example"), uri("spiffe://db.team.example:1/a"));
        permits("URI in another domain", NEITHER, uri("team.example"), uri("spiffe://other.example/team.example"));
        permits("URI without a host", NEITHER, dns("team.example"), uri("urn:example:a"));
        var unreadable = root().permitting(dns("team.example")).leaf().names(LOCALHOST, uri("//team.example/a"));
        row("name beside one that the JDK cannot parse", NEITHER, unreadable);
        var directory = new GeneralName(GeneralName.directoryName, "O=team");
        row(
                "critical constraint on subjects",
                NEITHER,
                root().ca().excluding(directory).leaf());
        var optional = new NameConstraints(TestCertificate.subtrees(directory), null);
        row(
                "optional constraint on subjects",
                BOTH,
                root().ca().with(Extension.nameConstraints, false, optional).leaf());
    }

    private void algorithms() {
        var rsa = TestCa.keys("RSA", 1024);
        row("RSA with 1024 bits", BOTH, root().ca().keys(rsa).leaf().signedWith("SHA256withRSA"));
        row("RSA-PSS", BOTH, root().ca().keys(rsa).leaf().signedWithPss("SHA-256", 32));
        row("RSA-PSS with a longer salt", NEITHER, root().ca().keys(rsa).leaf().signedWithPss("SHA-256", 64));
        row("RSA-PSS with SHA-1", NEITHER, root().ca().keys(rsa).leaf().signedWithPss("SHA-1", 20));
        row("RSA with SHA-1", NEITHER, root().ca().keys(rsa).leaf().signedWith("SHA1withRSA"));
        row("RSA with MD5", NEITHER, root().ca().keys(rsa).leaf().signedWith("MD5withRSA"));
        var weak = root().keys(TestCa.keys("RSA", 768)).signedWith("SHA256withRSA");
        row("root with 768 bits", NEITHER, weak.leaf().signedWith("SHA256withRSA"));
        row("leaf signed with SHA-1", NEITHER, root().leaf().signedWith("SHA1withECDSA"));
        row("leaf signed with SHA-224", NEITHER, root().leaf().signedWith("SHA224withECDSA"));
        row(
                "intermediate signed with SHA-1",
                NEITHER,
                root().ca().signedWith("SHA1withECDSA").leaf());
        row(
                "root that signed itself with SHA-1",
                BOTH,
                root().signedWith("SHA1withECDSA").leaf());
        row("Ed25519", BOTH, root().ca().keys(TestCa.keys("Ed25519", 0)).leaf().signedWith("Ed25519"));
        row("Ed448", NEITHER, root().ca().keys(TestCa.keys("Ed448", 0)).leaf().signedWith("Ed448"));
    }

    private void extensions() {
        row("unknown extension", BOTH, root().leaf().with(PRIVATE_OID, false, DERNull.INSTANCE));
        row("unknown critical extension of the leaf", NEITHER, root().leaf().with(PRIVATE_OID, true, DERNull.INSTANCE));
        row(
                "unknown critical extension of the root",
                NEITHER,
                root().with(PRIVATE_OID, true, DERNull.INSTANCE).leaf());
        var location = new DistributionPointName(new GeneralNames(uri("http://localhost/crl")));
        var points = new CRLDistPoint(new DistributionPoint[] {new DistributionPoint(location, null, null)});
        row(
                "critical CRL distribution points",
                BOTH,
                root().leaf().with(Extension.cRLDistributionPoints, true, points));
        row("negative serial number", NEITHER, root().leaf().negativeSerial());
        var policy = new CertificatePolicies(new PolicyInformation(PRIVATE_OID));
        for (boolean present : List.of(true, false)) {
            var leaf = root().ca()
                    .with(Extension.policyConstraints, true, new PolicyConstraints(BigInteger.ZERO, null))
                    .with(Extension.certificatePolicies, true, policy)
                    .permitting(LOCALHOST)
                    .leaf();
            if (present) row("required policy", BOTH, leaf.with(Extension.certificatePolicies, false, policy));
            else row("required policy missing", NEITHER, leaf);
        }
    }

    private void trustedBelowTheRoot() {
        pinned("trusted leaf", BOTH, root().leaf());
        pinned("trusted leaf signed with SHA-1", BOTH, root().leaf().signedWith("SHA1withECDSA"));
        pinned("trusted leaf that has expired", NEITHER, root().leaf().expired());
        pinned("trusted leaf for servers", SERVER, root().leaf().only(id_kp_serverAuth));
        pinned("trusted leaf for another host", CLIENT, root().leaf().names(dns("other.example")));
        pinned("root presented as the leaf", BOTH, root().names(LOCALHOST));
        var pinned = root().leaf();
        row("issued by a trusted leaf", NEITHER, List.of(pinned), pinned.leaf().chain());
        var middle = root().expired().ca();
        row(
                "trusted intermediate of an expired root",
                BOTH,
                List.of(middle),
                List.of(middle.leaf(), middle, middle.top()));
        var expired = root().ca().expired();
        row(
                "trusted intermediate that has expired",
                NEITHER,
                List.of(expired, expired.top()),
                expired.leaf().chain());
    }

    private void candidates() {
        var old = root().expired();
        row(
                "expired and renewed root",
                BOTH,
                List.of(old, root().withNameAndKeysOf(old)),
                old.leaf().chain());
        var replaced = root().expired();
        var successor = root().withNameOf(replaced);
        row(
                "expired root beside one with a new key",
                NEITHER,
                List.of(successor, replaced),
                replaced.leaf().chain());
        var first = root();
        var second = root().withNameOf(first);
        row(
                "second root of one name",
                BOTH,
                List.of(first, second),
                second.leaf().chain());
        var stale = root().ca().expired();
        var renewed = stale.top().ca().withNameAndKeysOf(stale);
        row("expired and renewed intermediate", BOTH, List.of(stale.top()), List.of(stale.leaf(), stale, renewed));
        var retired = root().expired();
        var cross = root().ca().withNameAndKeysOf(retired);
        row("expired root that is cross-signed", BOTH, List.of(retired, cross.top()), List.of(retired.leaf(), cross));
        var limited = root().only(id_kp_serverAuth).ca();
        var open = root().ca().withNameAndKeysOf(limited);
        row(
                "second chain has the usage",
                BOTH,
                List.of(limited.top(), open.top()),
                List.of(open.leaf(), limited, open));
        var upper = root().ca();
        var lower = upper.ca();
        row("unordered, with a stranger", BOTH, List.of(upper.top()), List.of(lower.leaf(), root(), upper, lower));
        row("intermediate missing", NEITHER, List.of(upper.top()), List.of(lower.leaf(), upper));
        var real = root();
        var forged = root().withNameOf(real);
        row("forged root", NEITHER, List.of(real), List.of(forged.leaf(), forged, real));
        var one = root();
        var other = one.ca();
        row("loop", NEITHER, List.of(root()), List.of(one.leaf(), other.ca().withNameAndKeysOf(one), other));
    }

    private void hosts() {
        host("host in upper case", BOTH, "localhost", root().leaf().names(dns("LOCALHOST")));
        host(
                "host as common name",
                CLIENT,
                "localhost",
                root().leaf().named("localhost").without(Extension.subjectAlternativeName));
        host(
                "host as common name beside an address",
                CLIENT,
                "localhost",
                root().leaf().named("localhost").names(ip("127.0.0.1")));
        host("bare wildcard", CLIENT, "localhost", root().leaf().names(dns("*")));
        host("wildcard within a label", CLIENT, "localhost", root().leaf().names(dns("local*")));
        host("address", BOTH, "127.0.0.1", root().leaf().names(ip("127.0.0.1")));
        host("address as DNS name", CLIENT, "127.0.0.1", root().leaf().names(dns("127.0.0.1")));
    }

    private void permits(String name, Accepted as, GeneralName constraint, GeneralName certified) {
        row(name, as, root().ca().permitting(constraint).leaf().names(certified));
    }

    private void excludes(String name, Accepted as, GeneralName constraint, GeneralName certified) {
        row(name, as, root().excluding(constraint).leaf().names(certified));
    }

    private void pinned(String name, Accepted as, TestCertificate leaf) {
        row(name, as, List.of(leaf), List.of(leaf));
    }

    /** The root is trusted, and all other certificates are presented. */
    private void row(String name, Accepted as, TestCertificate leaf) {
        host(name, as, "localhost", leaf);
    }

    private void host(String name, Accepted as, String host, TestCertificate leaf) {
        rows.add(new Row(name, as, List.of(leaf.top()), leaf.chain(), host));
    }

    private void row(String name, Accepted as, List<TestCertificate> trusted, List<TestCertificate> presented) {
        rows.add(new Row(name, as, trusted, presented, "localhost"));
    }

    /** Returns the trusted certificates of all rows, and one more. */
    static List<TestCertificate> allTrusted(TestCertificate more) {
        return Stream.concat(ROWS.stream().flatMap(row -> row.trusted().stream()), Stream.of(more))
                .toList();
    }

    static GeneralName dns(String name) {
        return new GeneralName(GeneralName.dNSName, name);
    }

    static GeneralName ip(String address) {
        return new GeneralName(GeneralName.iPAddress, address);
    }

    private static GeneralName email(String address) {
        return new GeneralName(GeneralName.rfc822Name, address);
    }

    private static GeneralName uri(String uri) {
        return new GeneralName(GeneralName.uniformResourceIdentifier, uri);
    }
}

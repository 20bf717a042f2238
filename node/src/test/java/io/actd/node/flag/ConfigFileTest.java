package io.actd.node.flag;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.actd.extensions.api.ConfigException;
import io.actd.node.config.ConfigValidator;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Spec OP-7. */
class ConfigFileTest {
    @TempDir
    Path dir;

    private FlagValues read(String yaml) throws Exception {
        return ConfigFile.read(FlagTable.load(), Files.writeString(dir.resolve("etcd.yaml"), yaml));
    }

    private String errorOf(String yaml) {
        return String.valueOf(
                assertThrows(ConfigException.class, () -> read(yaml)).getMessage());
    }

    @Test
    void topLevelKeys_setFlagsOfTheSameName() throws Exception {
        var settings = read("""
                name: n1
                heartbeat-interval: 200
                pre-vote: false
                listen-client-urls: http://127.0.0.1:1,http://127.0.0.1:2
                log-outputs: [stderr, /tmp/x.log]
                no-such-key: 7
                """);
        assertEquals("n1", settings.text("name"));
        assertEquals(200, settings.number("heartbeat-interval"));
        assertEquals(false, settings.bool("pre-vote"));
        assertEquals(2, settings.urls("listen-client-urls").size());
        assertEquals(List.of("stderr", "/tmp/x.log"), settings.list("log-outputs"));
    }

    @Test
    void jsonFile_isAccepted() throws Exception {
        assertEquals("n1", read("{\"name\": \"n1\", \"max-wals\": 7}").text("name"));
    }

    @Test // OP-7.3
    void nestedMaps_setPrefixedFlags() throws Exception {
        var settings = read("""
                client-transport-security: {cert-file: c, client-cert-auth: true, allowed-hostname: [a, b]}
                peer-transport-security: {cert-file: p, allowed-cn: [x], skip-client-san-verification: true}
                socket-options: {reuse-port: true}
                discovery-config: {token: t, client: {endpoints: [e1, e2], auth: {username: u}}}
                """);
        assertEquals("c", settings.text("cert-file"));
        assertTrue(settings.bool("client-cert-auth"));
        assertEquals("a,b", settings.text("client-cert-allowed-hostname"));
        assertEquals("y", read("client-transport-security: {allowed-cn: [y]}").text("client-cert-allowed-cn"));
        assertEquals("p", settings.text("peer-cert-file"));
        assertEquals("x", settings.text("peer-cert-allowed-cn"));
        assertTrue(settings.bool("socket-reuse-port"));
        assertEquals(List.of("e1", "e2"), settings.list("discovery-endpoints"));
        assertEquals("u", settings.text("discovery-user"));
    }

    @Test // OP-7.4
    void durations_acceptNanosecondsOrGoSyntax() throws Exception {
        assertEquals(
                Duration.ofSeconds(5),
                read("grpc-keepalive-interval: 5000000000").duration("grpc-keepalive-interval"));
        assertEquals(
                Duration.ofMinutes(10), read("grpc-keepalive-interval: 10m").duration("grpc-keepalive-interval"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "1000",
                "+1000",
                "1_000",
                "0x3E8",
                "0o1750",
                "01750",
                "0b1111101000",
                "1e3",
                "1e+03",
                "1.0E3",
                "1000.0",
                "!!float 1000"
            })
    void numberInAnyYamlForm_isAccepted(String thousand) throws Exception {
        var settings = read("max-wals: %1$s\nquota-backend-bytes: %1$s\ncorrupt-check-time: %1$s".formatted(thousand));
        assertEquals(1000, settings.number("max-wals"));
        assertEquals(1000, settings.number("quota-backend-bytes"));
        assertEquals(Duration.ofNanos(1000), settings.duration("corrupt-check-time"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"1.5", "-1", ".inf", "1e999999999", "18446744073709551616", "1:30"})
    void numberThatIsNoUnsignedInteger_isRejected(String number) {
        assertTrue(errorOf("max-wals: " + number).startsWith("config file: invalid value"));
    }

    @Test
    void largestUnsignedInteger_isCapped() throws Exception {
        assertEquals(
                Long.MAX_VALUE, read("snapshot-count: 18446744073709551615").number("snapshot-count"));
    }

    @ParameterizedTest
    @CsvSource({"1,1", "\"1\",1", "1e3,1000", "30m,30m"})
    void retention_isANumberOrAString(String yaml, String text) throws Exception {
        assertEquals(text, read("auto-compaction-retention: " + yaml).text("auto-compaction-retention"));
    }

    @ParameterizedTest
    @CsvSource({"y,true", "Yes,true", "ON,true", "N,false", "no,false", "off,false"})
    void booleanInAnyYamlForm_isAccepted(String yaml, boolean value) throws Exception {
        assertEquals(value, read("pre-vote: " + yaml).bool("pre-vote"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"010", "no", "1e3", "2024-01-31", "1:30"})
    void stringThatLooksLikeAnotherType_isKeptAsWritten(String name) throws Exception {
        assertEquals(name, read("name: " + name).text("name"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "name: a\nname: n1",
                "Name: n1",
                "name: n1\n---\nname: b",
                "\uFEFFname: n1\r\n",
                "name:\tn1\t# tabs",
                "{\n\t\"name\": \"n1\"\n}",
                "base: &base {name: n1}\n<<: *base"
            })
    void syntaxThatEtcdAccepts_isAccepted(String yaml) throws Exception {
        assertEquals("n1", read(yaml).text("name"));
    }

    @Test
    void emptyValue_selectsTheDefaultUnlessItHasAMeaning() throws Exception {
        var settings = read(
                "{listen-peer-urls: '', initial-cluster-state: '', metrics: '', host-whitelist: ~, initial-cluster: ''}");
        assertEquals("http://localhost:2380", settings.text("listen-peer-urls"));
        assertEquals("new", settings.text("initial-cluster-state"));
        assertEquals("*", settings.text("host-whitelist"));
        assertTrue(settings.isSet("initial-cluster"));
        assertEquals("", read("auth-token: ''").text("auth-token"));
    }

    @Test
    void noAdvertisedClientUrls_advertisesTheDefault() throws Exception {
        var settings = read("listen-client-urls: http://127.0.0.1:1");
        ConfigValidator.check(settings);
        assertEquals("http://localhost:2379", settings.text("advertise-client-urls"));
    }

    @Test
    void noAdvertisedClientUrlsAndWildcardListener_advertisesAnAddressOfTheHost() throws Exception {
        var routes = Path.of("/proc/net/route");
        assumeTrue(
                Files.exists(routes) && Files.readString(routes).matches("(?s).*\n\\S+\t00000000\t.*"),
                "no default route");
        var url = read("listen-client-urls: http://0.0.0.0:1")
                .urls("advertise-client-urls")
                .getFirst();
        assertEquals("1", url.port());
        assertNotNull(NetworkInterface.getByInetAddress(InetAddress.getByName(url.host())));
    }

    @ParameterizedTest // OP-9: etcd 3.7 starts with such a file, because it ignores the old key
    @ValueSource(
            strings = {
                "{max-learners: 2, experimental-max-learners: 3}",
                "{experimental-max-learners: 3, max-learners: 2}"
            })
    void deprecatedAndCurrentKey_currentWins(String yaml) throws Exception {
        assertEquals(2, read(yaml).number("max-learners"));
    }

    @Test // V6
    void unknownClusterState_isRejected() {
        assertEquals("unexpected clusterState \"foo\"", errorOf("initial-cluster-state: foo"));
    }

    @Test
    void missingOrMalformedFile_isRejected() {
        var missing = assertThrows(ConfigException.class, () -> ConfigFile.read(FlagTable.load(), dir.resolve("none")));
        assertTrue(String.valueOf(missing.getMessage()).endsWith("no such file or directory"));
        assertTrue(errorOf("- a").contains("a map of settings is expected"));
        assertTrue(errorOf("name: [").startsWith("config file "));
    }

    @Test
    void listenersOnAllAddresses_peersGetTheSameHostAsClients() throws Exception {
        var listeners = "listen-peer-urls: http://0.0.0.0:2380\nlisten-client-urls: http://0.0.0.0:2379\n";
        var settings = read(listeners);
        assertEquals(
                settings.urls("advertise-client-urls").getFirst().host(),
                settings.advertisedPeerUrls().getFirst().host());
        var local = read(listeners + "initial-cluster: default=http://localhost:2380");
        assertEquals("localhost", local.advertisedPeerUrls().getFirst().host());
    }
}

package io.actd.node.config;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.abort;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ManagedFlagsTest {
    private static NodeConfig parse(String more) {
        var flags = new HashMap<>(Map.of("name", "a", "voters", "3", "discovery-peer-urls", "http://peers:2380"));
        for (var flag : more.split(" ", -1)) flags.put(flag.split("=", 2)[0], flag.split("=", 2)[1]);
        flags.values().remove("");
        return NodeConfig.parse(flags);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "voters=4 | must be 3 or 5",
                "voters=0 | --discovery-peer-urls needs --voters",
                "discovery-peer-urls= | --voters needs --discovery-peer-urls",
                "discovery-srv=example.org | mutually exclusive",
                "initial-members=a initial-cluster=a=http://a:1 | mutually exclusive",
                "initial-members=a,a | distinct names",
                "initial-members=a=http://a:1 | distinct names",
                "initial-members=a,,b | 1 to 253 characters",
                "zone=a/b | --zone must have",
                "voter-grace-period=2h | must not be shorter"
            })
    void invalidFlags_areRejected(String flags, String expected) {
        var error =
                assertThrows(IllegalArgumentException.class, () -> parse(flags)).toString();
        assertTrue(error.contains(expected), error);
    }

    @Test
    void noAdvertiseFlags_advertisesTheListenUrlsThatOthersCanReach() {
        var urls = parse("listen-peer-urls=http://10.0.0.1:1 listen-client-urls=http://10.0.0.1:2,http://127.0.0.1:2")
                .urls();
        assertEquals(
                "[http://10.0.0.1:1] [http://10.0.0.1:2]", urls.advertisedPeers() + " " + urls.advertisedClients());
    }

    @Test
    void noName_takesTheHostNameButKeepsTheDefaultDataDirectory() {
        String host;
        try {
            host = InetAddress.getLocalHost().getHostName();
        } catch (UnknownHostException e) {
            host = abort("the name of this host does not resolve");
        }

        var config = parse("name=");

        assertEquals(host.replaceFirst("\\..*", ""), config.name());
        assertEquals(Path.of("default.etcd"), config.dataDir());
    }

    @ParameterizedTest
    @CsvSource({"replace-lost-disks=, true", "replace-lost-disks=false, false"})
    void replaceLostDisks_isToldToTheLeader(String flag, boolean expected) {
        var managed = parse(flag).bootstrap().autoJoin().orElseThrow();
        assertEquals(expected, managed.processFlags().getReplaceLostDisks());
    }

    @Test
    void initialCluster_givesNamesAndAddresses() {
        var flags = "discovery-peer-urls= initial-cluster=b=http://b:1,a=http://a:1";
        var managed = parse(flags).bootstrap().autoJoin().orElseThrow();
        assertEquals(List.of("a", "b"), managed.processFlags().getInitialMembersList());
        assertEquals("[http://b:1, http://a:1]", managed.discoveryUrls().toString());
        assertEquals(
                0,
                parse(flags + " initial-cluster-state=existing")
                        .bootstrap()
                        .autoJoin()
                        .orElseThrow()
                        .processFlags()
                        .getInitialMembersCount());
    }
}

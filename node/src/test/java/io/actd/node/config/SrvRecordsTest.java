package io.actd.node.config;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.actd.extensions.api.ConfigException;
import io.actd.extensions.api.Url;
import io.actd.node.Actd;
import io.actd.testkit.Ports;
import io.actd.testkit.SrvServer;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests SRV discovery (spec OP-50) against a DNS server that knows one service. */
class SrvRecordsTest {
    private static final String SERVICE = "_etcd-server-blue";

    private static Map<String, List<Url>> initialMembers(String suffix, String own) throws Exception {
        try (var dns = new SrvServer(SERVICE, List.of(2381, 2380))) {
            return SrvRecords.initialMembers("example.org", suffix, "me", List.of(Url.parse(own)));
        }
    }

    @Test
    void srvRecords_nameThisMemberAndNumberPeers() throws Exception {
        var initialMembers = initialMembers("blue", "http://127.0.0.1:2381");
        assertEquals("{0=[http://localhost:2380], me=[http://localhost:2381]}", initialMembers.toString());
    }

    @Test
    @Tag("slow")
    void twoMembers_bootstrapOneCluster(@TempDir Path dir) throws Exception {
        var ports = List.of(Ports.free(), Ports.free());
        var starts = ports.stream()
                .<Callable<Actd>>map(port -> () -> Actd.start(Map.of(
                        "name",
                        "m" + port,
                        "data-dir",
                        dir.resolve("m" + port).toString(),
                        "discovery-srv",
                        "example.org",
                        "discovery-srv-name",
                        "blue",
                        "listen-client-urls",
                        "http://127.0.0.1:0",
                        "advertise-client-urls",
                        "http://127.0.0.1:0",
                        "listen-peer-urls",
                        "http://127.0.0.1:" + port,
                        "initial-advertise-peer-urls",
                        "http://localhost:" + port)));
        try (var dns = new SrvServer(SERVICE, ports);
                var threads = Executors.newFixedThreadPool(2)) {
            var members = threads.invokeAll(starts.toList(), 2, TimeUnit.MINUTES);
            try (var one = members.getFirst().get();
                    var other = members.getLast().get()) {
                assertFalse(one.isLeader() && other.isLeader(), "each member bootstrapped its own cluster");
            }
        }
    }

    @Test
    void discoveryUrlOfSrvRecords_givesTheirTargets() throws Exception {
        try (var dns = new SrvServer(SERVICE, List.of(2381, 2380))) {
            assertEquals(
                    List.of("https://localhost:2380", "https://localhost:2381"),
                    PeerDiscovery.resolve(Url.parseList("https://" + SERVICE + "._tcp.example.org:0")));
        }
    }

    @Test
    void missingRecords_areReported() {
        var without = assertThrows(ConfigException.class, () -> initialMembers("blue", "http://127.0.0.1:9"));
        assertEquals("cannot find local etcd member \"me\" in SRV records", without.getMessage());
        var none = assertThrows(ConfigException.class, () -> initialMembers("", "http://127.0.0.1:2381"));
        assertEquals(true, none.getMessage().startsWith("error querying DNS SRV records: _etcd-server-ssl._tcp."));
    }
}

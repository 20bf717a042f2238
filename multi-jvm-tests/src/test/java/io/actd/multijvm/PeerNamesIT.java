package io.actd.multijvm;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.actd.multijvm.client.Await;
import io.actd.multijvm.server.ExternalCommand;
import io.actd.multijvm.server.ServerConfig;
import io.actd.multijvm.server.ServerProcess;
import io.actd.multijvm.server.ServerUnderTest;
import io.actd.multijvm.server.Servers;
import io.actd.testkit.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Two members with host names in their peer URLs. A hosts file replaces DNS. */
@Tag("slow")
class PeerNamesIT {
    @RegisterExtension
    final Servers servers = new Servers();

    private final Path hosts = servers.newDirectory().resolve("hosts");
    private final int peerPort = Ports.free();
    private final Map<String, ServerConfig> configs = new HashMap<>();

    @Test
    void namesResolveLateAndChange_membersFindEachOther() throws IOException {
        Files.writeString(hosts, "127.0.0.1 localhost\n");
        var first = launch("etcd_1", "127.0.0.11");
        var second = launch("etcd_2", "127.0.0.12");
        first.log().await("UnknownHostException", Await.TIMEOUT);
        resolve("127.0.0.11", "127.0.0.12");
        first.awaitReady();
        second.awaitReady();
        first.put("k", "before");

        // The returning member has a wrong address for the other, so it serves only once the other has dialed its new
        // address.
        second.kill9();
        resolve("127.0.0.99", "127.0.0.22");
        var returned = launch("etcd_2", "127.0.0.22").awaitReady();
        assertEquals("before", returned.get("k"));

        var endpoint = "--endpoints=etcd_2:" + configs.get("etcd_2").clientPort();
        var read = ExternalCommand.run(
                List.of("../bin/actdctl", endpoint, "get", "k"),
                Map.of("ACTD_JAVA_OPTS", "-Djdk.net.hosts.file=" + hosts),
                "");
        assertEquals("k\nbefore\n", read.all());
    }

    private void resolve(String first, String second) throws IOException {
        Files.writeString(hosts, "127.0.0.1 localhost\n" + first + " etcd_1\n" + second + " etcd_2\n");
    }

    private ServerProcess launch(String name, String address) {
        var cluster = "etcd_1=http://etcd_1:" + peerPort + ",etcd_2=http://etcd_2:" + peerPort;
        var config = configs.computeIfAbsent(name, any -> servers.configure(ServerUnderTest.ACTD));
        return servers.launch(config.in(cluster, name, "--initial-advertise-peer-urls=http://" + name + ":" + peerPort)
                .at(new ServerConfig.Address(address, config.clientPort(), peerPort, peerPort))
                .withEnvironment(Map.of("JDK_JAVA_OPTIONS", "-Djdk.net.hosts.file=" + hosts)));
    }
}

package io.actd.multijvm;

import io.actd.multijvm.server.Members;
import io.actd.multijvm.server.ServerConfig;
import io.actd.multijvm.server.ServerProcess;
import io.actd.multijvm.server.ServerUnderTest;
import io.actd.multijvm.server.Servers;
import io.actd.testkit.Ports;
import io.actd.testkit.TestCa;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.ClientBuilder;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Three members with TLS. Each also has a plaintext port for the test's own requests. */
public final class SecureCluster {
    private final Servers servers;
    private final Path directory;
    private final TestCa ca;
    private final List<Integer> securePorts = new ArrayList<>();

    /** @param directory for certificates */
    public SecureCluster(Servers servers, Path directory) {
        this.servers = servers;
        this.directory = directory;
        this.ca = new TestCa(directory, "ca.crt");
        ca.issue("member", "member", "127.0.0.1");
    }

    TestCa ca() {
        return ca;
    }

    static String url(int port) {
        return "https://127.0.0.1:" + port;
    }

    /** @param prefix {@code peer-} for connections between members, empty for those of clients */
    List<String> files(String prefix) {
        return List.of(
                "--" + prefix + "cert-file=" + directory.resolve("member.crt"),
                "--" + prefix + "key-file=" + directory.resolve("member.key"),
                "--" + prefix + "trusted-ca-file=" + directory.resolve("ca.crt"),
                "--" + prefix + "client-cert-auth");
    }

    public Members<ServerProcess> start(String... more) {
        var configs = new ArrayList<ServerConfig>();
        var urls = new ArrayList<String>();
        for (int i = 1; i <= 3; i++) {
            var config = servers.configure(ServerUnderTest.underTest());
            configs.add(config);
            urls.add("m" + i + "=" + url(config.peerPort()));
            securePorts.add(Ports.free(1)[0]);
        }
        var members = new ArrayList<ServerConfig>();
        for (int i = 0; i < configs.size(); i++) {
            var config = configs.get(i);
            var flags = new ArrayList<>(files("peer-"));
            flags.addAll(files(""));
            flags.addAll(List.of(more));
            flags.add("--listen-peer-urls=" + url(config.peerPort()));
            flags.add("--initial-advertise-peer-urls=" + url(config.peerPort()));
            flags.add("--listen-client-urls=http://" + config.endpoint() + "," + url(securePorts.get(i)));
            members.add(config.in(String.join(",", urls), "m" + (i + 1), flags.toArray(String[]::new)));
        }
        return Members.start(servers, members);
    }

    /** The URLs of the members for clients with certificates. */
    public List<String> endpoints() {
        return securePorts.stream().map(SecureCluster::url).toList();
    }

    /** A client that authenticates with the certificate of this name. */
    ClientBuilder jetcd(String certificate) throws Exception {
        return Client.builder().endpoints(endpoints().toArray(String[]::new)).sslContext(tls -> tls.trustManager(
                        directory.resolve("ca.crt").toFile())
                .keyManager(
                        directory.resolve(certificate + ".crt").toFile(),
                        directory.resolve(certificate + ".key").toFile()));
    }
}

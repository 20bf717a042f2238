package io.actd.multijvm;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.actd.multijvm.client.Await;
import io.actd.multijvm.server.ExternalCommand;
import io.actd.multijvm.server.Members;
import io.actd.multijvm.server.ServerProcess;
import io.actd.multijvm.server.ServerUnderTest;
import io.actd.multijvm.server.Servers;
import io.actd.testkit.Etcd;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * A member that restarts without a quorum serves the status, and stays unusable for etcd's clients (spec MD-7, ADR 21).
 */
@Tag("slow")
class WithoutQuorumIT {
    private static final String ACTDCTL = "../bin/actdctl";

    @RegisterExtension
    final Servers servers = new Servers();

    @BeforeEach
    void requireActd() {
        assumeTrue(ServerUnderTest.underTest() == ServerUnderTest.ACTD, "etcd serves nothing without a leader");
    }

    private static ServerProcess restartAlone(List<ServerProcess> members) {
        members.forEach(ServerProcess::kill9);
        var alone = members.getFirst();
        alone.relaunch();
        alone.log().await("the client ports serve only", Await.TIMEOUT);
        return alone;
    }

    private static ExternalCommand.Result run(String tool, String endpoints, String command) {
        var line = new ArrayList<>(List.of(tool, "--endpoints=" + endpoints));
        line.addAll(List.of(command.split(" ")));
        return ExternalCommand.run(line, Map.of(), "");
    }

    private static void assertPrints(String text, ExternalCommand.Result result) {
        assertTrue(result.all().contains(text), result.all());
    }

    /** To a client, a member of another cluster looks like the majority from which this member is partitioned. */
    @Test
    void otherEndpointIsHealthy_noRequestOfAnyClientFails() throws Exception {
        var etcdctl = Etcd.binary("etcdctl");
        var healthy = servers.start();
        var cluster = Members.start(servers, 2);
        var alone = restartAlone(cluster.members());
        var endpoints = alone.endpoint() + "," + healthy.endpoint();

        for (int i = 0; i < 20; i++) {
            assertEquals("OK\n", run(etcdctl, endpoints, "put k v").all());
        }
        assertEquals("OK\n", run(ACTDCTL, endpoints, "put k v").all());
        assertPrints("Healthy: default leads", run(ACTDCTL, endpoints, "cluster status"));
        var key = ByteSequence.from("k", UTF_8);
        for (var policy : List.of("round_robin", "pick_first")) {
            try (var jetcd = Client.builder()
                    .endpoints("http://" + alone.endpoint(), "http://" + healthy.endpoint())
                    .loadBalancerPolicy(policy)
                    .retryMaxAttempts(0)
                    .build()) {
                for (int i = 0; i < 20; i++) {
                    jetcd.getKVClient().put(key, key).get(Await.TIMEOUT.toSeconds(), TimeUnit.SECONDS);
                }
            }
        }
        try (var http =
                HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
            for (var path : List.of("/", "/version", "/health", "/v3/kv/range", "/ui/../version")) {
                var request = HttpRequest.newBuilder(URI.create("http://" + alone.endpoint() + path))
                        .build();
                assertThrows(IOException.class, () -> http.send(request, HttpResponse.BodyHandlers.discarding()), path);
            }
        }

        assertPrints("No quorum: 1 of 2", run(ACTDCTL, alone.endpoint(), "cluster status"));
        assertPrints("actdctl doctor", run(ACTDCTL, alone.endpoint(), "get k --consistency=s"));
        cluster.member(1).relaunch();
        alone.awaitReady();
        assertEquals("OK\n", run(etcdctl, alone.endpoint(), "put k v").out());
    }

    @Test
    void authenticationIsEnabled_onlyUsersGetTheStatusAndSigtermStopsTheMember() {
        var directory = servers.newDirectory();
        var cluster = new SecureCluster(servers, directory);
        cluster.ca().issue("root", "root");
        cluster.ca().issue("nobody", "");
        var members = cluster.start("--bcrypt-cost=4").members();
        var plain = members.getFirst().endpoint();
        for (var command : List.of("user add root:pw", "role add root", "user grant-role root root", "auth enable")) {
            var result = run(Etcd.binary("etcdctl"), plain, command);
            assertEquals(0, result.exitCode(), result::all);
        }
        // Unlike a crash, this flushes the last entry.
        members.getFirst().terminate();
        var alone = restartAlone(members);

        assertPrints("[no-quorum]", run(ACTDCTL, plain, "doctor --user=root:pw"));
        assertPrints("No quorum: 1 of 3", run(ACTDCTL, plain, "cluster status --user=root:pw"));
        assertPrints("authentication failed", run(ACTDCTL, plain, "cluster status --user=root:wrong"));
        assertPrints("user name is empty", run(ACTDCTL, plain, "cluster status"));
        var tls = "cluster status --cacert=%1$s/ca.crt --cert=%1$s/%2$s.crt --key=%1$s/%2$s.key";
        var secure = cluster.endpoints().getFirst();
        assertPrints("No quorum: 1 of 3", run(ACTDCTL, secure, tls.formatted(directory, "root")));
        assertPrints("user name is empty", run(ACTDCTL, secure, tls.formatted(directory, "nobody")));

        assertEquals(0, alone.terminate());
        var log = String.join("\n", alone.log().all());
        assertTrue(log.contains("closed etcd server"), log);
        assertFalse(log.matches("(?s).*\"level\":\"(error|fatal)\".*"), log);
    }
}

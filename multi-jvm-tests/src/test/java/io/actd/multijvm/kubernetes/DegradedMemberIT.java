package io.actd.multijvm.kubernetes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.protobuf.ByteString;
import io.actd.multijvm.client.Await;
import io.actd.multijvm.server.ExternalCommand;
import io.actd.multijvm.server.Members;
import io.actd.multijvm.server.ServerProcess;
import io.actd.multijvm.server.ServerUnderTest;
import io.actd.multijvm.server.Servers;
import io.actd.persistence.testkit.FailpointSchedule;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.PutRequest;
import io.actd.testkit.Etcd;
import io.actd.testkit.ExternalMember;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** etcd's Go client leaves a member whose store falls behind (docs/operations/slow-members.md). */
@Tag("slow")
class DegradedMemberIT {
    @RegisterExtension
    final Servers servers = new Servers();

    private Path trigger;
    private Members<ServerProcess> cluster;
    private ServerProcess slow;

    @BeforeEach
    void start() {
        assumeTrue(ServerUnderTest.underTest() == ServerUnderTest.ACTD, "etcd keeps the clients of a slow member");
        var triggers = servers.newDirectory();
        var configs = servers.configureCluster(ServerUnderTest.ACTD, 3).stream()
                .map(config -> config.withEnvironment(
                        FailpointSchedule.environment("actor-applier=sleep(5000)@" + triggers.resolve(config.name()))));
        cluster = Members.start(servers, configs.toList());
        slow = cluster.follower();
        trigger = triggers.resolve(slow.name());
    }

    @Test
    void degradedMember_goClientContinuesOnTheOthers() throws IOException {
        cluster.members().forEach(member -> Await.retry("a first write", () -> member.put("load", "")));
        var lease = etcdctl("lease grant 60").split(" ", -1)[1];
        var others = cluster.members().stream().filter(member -> member != slow).toList();
        others.forEach(ServerProcess::pause); // so that the streams begin on the slow member
        try (var watch = launchEtcdctl("watch k --rev=1");
                var keepAlive = launchEtcdctl("lease keep-alive " + lease)) {
            Await.pollSlowly(
                    "the watch has begun",
                    () -> Tools.get(slow.config().clientUrl() + "/metrics").filter(metrics -> metrics.lines()
                            .anyMatch(
                                    line -> line.matches("grpc_server_started_total.*etcdserverpb.Watch.* [1-9].*"))));
            others.forEach(ServerProcess::resume);
            degrade();
            assertWatchResumes(watch, lease);
            int renewals = keepAlive.log().all().size();
            assertStillDegraded();
            Await.until(
                    "a renewal",
                    () -> keepAlive.log().all().stream().skip(renewals).anyMatch(line -> line.contains("keepalived")));

            recover();
            assertEquals("value-9", slow.get("k"));
        }
    }

    private void assertWatchResumes(ExternalMember watch, String lease) {
        for (int i = 0; i < 10; i++) assertEquals("OK\n", etcdctl("put k value-" + i + " --lease=" + lease));
        watch.log().await("value-9", Await.TIMEOUT);
    }

    private void assertStillDegraded() {
        var metrics = Tools.get(slow.config().clientUrl() + "/metrics").orElseThrow();
        assertTrue(metrics.contains("\nactd_out_of_service 1"), "the member is still degraded");
    }

    private void degrade() throws IOException {
        Files.createFile(trigger);
        var healthy = cluster.members().stream()
                .filter(member -> member != slow)
                .findAny()
                .orElseThrow();
        var put =
                PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("load")).build();
        // A store that has merely stalled accepts writes again after each of its slow steps, and those time out.
        Await.pollSlowly("the member is far behind", () -> {
            for (int i = 0; i < 10; i++) healthy.tryCall(KVGrpc.getPutMethod(), put);
            return slow.log().find(line -> line.contains("refuses calls, because its store is far behind"));
        });
    }

    private void recover() throws IOException {
        Files.delete(trigger);
        Await.pollSlowly("the member is ready", () -> Tools.get(slow.config().clientUrl() + "/readyz"));
        slow.awaitStatus();
    }

    private List<String> etcdctlCommand(String arguments) {
        var command = new ArrayList<>(List.of(Etcd.binary("etcdctl"), "--endpoints=" + cluster.endpoints()));
        command.addAll(List.of(arguments.split(" ")));
        return command;
    }

    private String etcdctl(String arguments) {
        return Tools.output(ExternalCommand.run(etcdctlCommand(arguments), Map.of(), ""));
    }

    private ExternalMember launchEtcdctl(String arguments) {
        var log = servers.newDirectory().resolve("etcdctl.log");
        return new ExternalMember(etcdctlCommand(arguments), Map.of("ETCDCTL_DIAL_TIMEOUT", "60s"), log);
    }
}

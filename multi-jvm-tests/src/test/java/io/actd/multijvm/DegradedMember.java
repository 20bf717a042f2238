package io.actd.multijvm;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.actd.multijvm.client.Await;
import io.actd.multijvm.cluster.ScrapedMetrics;
import io.actd.multijvm.server.ExternalCommand;
import io.actd.multijvm.server.Members;
import io.actd.multijvm.server.ServerConfig;
import io.actd.multijvm.server.ServerProcess;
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
import java.util.Optional;

/** Makes the store of a follower of {@link ClusterIT} fall behind (docs/operations/slow-members.md). */
final class DegradedMember {
    private final Members<ServerProcess> cluster;
    private final Path directory;
    private final ServerProcess slow;
    private final Path trigger;

    /** @param directory the one with which the members were {@linkplain #configure configured} */
    DegradedMember(Members<ServerProcess> cluster, Path directory) {
        this.cluster = cluster;
        this.directory = directory;
        slow = cluster.follower();
        trigger = directory.resolve(slow.name());
    }

    /** Returns the same member, whose store is slow while the directory has a file with the member's name. */
    static ServerConfig configure(ServerConfig member, Path directory) {
        return member.withEnvironment(
                FailpointSchedule.environment("actor-applier=sleep(5000)@" + directory.resolve(member.name())));
    }

    void assertGoClientContinuesOnTheOthers() throws IOException {
        cluster.members().forEach(member -> member.put("load", ""));
        var lease = etcdctl("lease grant 30").split(" ", -1)[1];
        var others = cluster.members().stream().filter(member -> member != slow).toList();
        others.forEach(ServerProcess::pause); // so that the streams begin on the slow member
        try (var watch = launchEtcdctl("watch k --rev=1");
                var keepAlive = launchEtcdctl("lease keep-alive " + lease)) {
            Await.pollSlowly("the watch has begun", () -> ScrapedMetrics.of(slow)
                    .text()
                    .lines()
                    .filter(line -> line.matches("grpc_server_started_total.*etcdserverpb.Watch.* [1-9].*"))
                    .findAny());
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
        etcdctl("lease revoke " + lease);
    }

    private void assertWatchResumes(ExternalMember watch, String lease) {
        for (int i = 0; i < 10; i++) assertEquals("OK\n", etcdctl("put k value-" + i + " --lease=" + lease));
        watch.log().await("value-9", Await.TIMEOUT);
    }

    private void assertStillDegraded() {
        var metrics = ScrapedMetrics.await(slow).text();
        assertTrue(metrics.contains("\nactd_out_of_service 1"), "the member is still degraded");
    }

    private void degrade() throws IOException {
        int earlierLines = slow.log().all().size();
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
            return slow.log().all().stream()
                    .skip(earlierLines)
                    .filter(line -> line.contains("refuses calls, because its store is far behind"))
                    .findAny();
        });
    }

    private void recover() throws IOException {
        Files.delete(trigger);
        Await.pollSlowly("the member is ready", () -> Optional.of(slow).filter(ScrapedMetrics::isReady));
        slow.awaitStatus();
    }

    private List<String> etcdctlCommand(String arguments) {
        var command = new ArrayList<>(List.of(Etcd.binary("etcdctl"), "--endpoints=" + cluster.endpoints()));
        command.addAll(List.of(arguments.split(" ")));
        return command;
    }

    private String etcdctl(String arguments) {
        var result = ExternalCommand.run(etcdctlCommand(arguments), Map.of(), "");
        assertEquals(0, result.exitCode(), result.all());
        return result.out();
    }

    private ExternalMember launchEtcdctl(String arguments) {
        var log = directory.resolve(arguments.split(" ", 2)[0] + ".log");
        return new ExternalMember(etcdctlCommand(arguments), Map.of("ETCDCTL_DIAL_TIMEOUT", "60s"), log);
    }
}

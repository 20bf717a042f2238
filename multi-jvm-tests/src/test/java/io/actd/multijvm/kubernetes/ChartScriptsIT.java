package io.actd.multijvm.kubernetes;

import static io.actd.multijvm.kubernetes.Tools.CHART;
import static io.actd.multijvm.kubernetes.Tools.output;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.multijvm.server.ExternalCommand;
import io.actd.multijvm.server.Members;
import io.actd.multijvm.server.ServerConfig;
import io.actd.multijvm.server.ServerProcess;
import io.actd.multijvm.server.ServerUnderTest;
import io.actd.multijvm.server.Servers;
import io.actd.testkit.Etcd;
import io.actd.testkit.MemberFlags;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The scripts of the chart's Jobs, on processes that have the chart's flags for membership and authentication. */
@Tag("slow")
@Tag("isolated")
class ChartScriptsIT {
    private static final int MEMBERS = 5;
    private static final int REMAINING_VOTERS = MEMBERS - 2;

    @RegisterExtension
    final Servers servers = new Servers();

    private final String etcdctl = Etcd.binary("etcdctl");
    private Members<ServerProcess> cluster;

    @Test
    void newMembers_requireAuthenticationAndTheLastTwoGiveUpTheirVotes() throws IOException {
        var configs = servers.configureCluster(ServerUnderTest.ACTD, MEMBERS);
        var directory = servers.newDirectory();
        var flags = new ArrayList<>(MemberFlags.managed(
                configs.stream().map(ServerConfig::name).toList(),
                configs.stream().map(ServerConfig::peerUrl).toList(),
                directory));
        flags.add("--bcrypt-cost=4");
        flags.add("--root-password-file=" + Files.writeString(directory.resolve("password"), "secret"));
        cluster = Members.start(
                servers,
                configs.stream()
                        .map(config -> config.in("", config.name(), flags.toArray(String[]::new)))
                        .toList());
        for (var member : cluster.members()) {
            var refusal = assertThrows(StatusRuntimeException.class, () -> member.put("a", "1"));
            assertTrue(refusal.getMessage().contains("user name is empty"), refusal::getMessage);
        }
        setUpWithUsers(directory);
        assertTrue(run("sh " + CHART.resolve("scripts/require-finished.sh")).contains("not a standby"));

        var names = configs.stream().map(ServerConfig::name).toList();
        run("actdctl move-leader " + names.getLast());
        var removedPods = "REMOVED_PODS='%s never-joined %s' ".formatted(names.get(REMAINING_VOTERS), names.getLast());
        run(removedPods + "sh " + CHART.resolve("scripts/move-votes.sh") + " " + REMAINING_VOTERS);
        assertEquals(
                String.join(" ", names.subList(0, REMAINING_VOTERS)),
                run(etcdctl + " member list | grep false$ | cut -d , -f 3 | sort | xargs"));
    }

    private void setUpWithUsers(Path directory) throws IOException {
        var password = Files.writeString(directory.resolve("backup-password"), "first");
        var setup = " BACKUP_PASSWORD_FILE=" + password + " sh " + CHART.resolve("scripts/setup.sh") + " --voters="
                + MEMBERS;
        var first = run("BACKUP_USER=backup MONITOR_USER=spiffe://example.org/prometheus" + setup);
        assertTrue(first.contains("Roles: actd:backup\n"), first);
        assertFalse(first.contains("Password updated"), first);
        assertTrue(run(etcdctl + " user get spiffe://example.org/prometheus").endsWith("Roles: actd:monitor"));

        Files.writeString(password, "the second\n");
        assertTrue(run("BACKUP_USER=backup" + setup).contains("Password updated"));
        run("unset ETCDCTL_PASSWORD; ETCDCTL_USER=backup ETCDCTL_PASSWORD_FILE=" + password
                + " ETCDCTL_ENDPOINTS=${ETCDCTL_ENDPOINTS%%,*} actdctl snapshot save " + directory.resolve("a.db"));

        var refusal = run("! BACKUP_USER=root" + setup + " 2>&1");
        assertTrue(refusal.contains("has other roles than actd:backup"), refusal);
    }

    private String run(String script) {
        var environment = Map.of(
                "PATH", Path.of("../bin").toAbsolutePath() + ":" + System.getenv("PATH"),
                "ETCDCTL_ENDPOINTS", cluster.endpoints(),
                "ETCDCTL_COMMAND_TIMEOUT", "2m",
                "ETCDCTL_USER", "root",
                "ETCDCTL_PASSWORD", "secret");
        return output(ExternalCommand.run(List.of("sh", "-c", script), environment, ""))
                .strip();
    }
}

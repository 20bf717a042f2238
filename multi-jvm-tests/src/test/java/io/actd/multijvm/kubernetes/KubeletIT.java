package io.actd.multijvm.kubernetes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.actd.protocol.ServerVersion;
import io.actd.testkit.Etcd;
import io.actd.testkit.ExternalMember;
import io.actd.testkit.Polling;
import io.actd.testkit.Programs;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Runs the images of a release under a real kubelet, with the scripts in {@code testing/kubernetes}. The property
 * {@code actd.kubeconfig} selects a cluster for the chart, which must have the image already. Without it, and always
 * for kubeadm, a local node is started.
 */
@Tag("nightly")
@Tag("isolated")
@Timeout(value = 45, unit = TimeUnit.MINUTES)
class KubeletIT {
    private static final String SCRIPTS = "../testing/kubernetes/";
    private static final String ARCH = System.getProperty("os.arch").replace("aarch64", "arm64");
    private static final int REQUIREMENT_MISSING = 77;

    @Test
    void chart_survivesLossesScalingARestoreAndAnUpgrade() {
        List.of("helm", "kubectl", "openssl").forEach(Programs::require);
        var kubeconfig = System.getProperty("actd.kubeconfig");
        var launcher = kubeconfig == null ? localNode(ARCH) : List.of("env", "KUBECONFIG=" + kubeconfig);
        run(launcher, "chart-test", "actd:" + ServerVersion.ACTD + "-" + ARCH);
    }

    @Test
    void kubeadmTutorial_leadsFromEtcdToActdAndBack() {
        run(localNode("kubeadm-" + ARCH), "kubeadm-test");
    }

    private static List<String> localNode(String variant) {
        var image = "../deploy/target/release/actd-" + ServerVersion.ACTD + "-image-" + variant + ".tar";
        assumeTrue(Files.exists(Path.of(image)), "the release is not built, or has no image");
        var etcd = Path.of(Etcd.binary("etcd")).toAbsolutePath();
        return List.of("env", "PATH=" + etcd.getParent() + ":" + path(), SCRIPTS + "node", image);
    }

    private static String path() {
        return Programs.require("kubectl").getParent() + ":" + System.getenv("PATH");
    }

    private static void run(List<String> launcher, String script, String... arguments) {
        var command = new ArrayList<>(launcher);
        command.add(SCRIPTS + script);
        command.addAll(List.of(arguments));
        try (var test = new ExternalMember(command, Map.of("PATH", path()), Path.of("target", script + ".log"))) {
            int status = Polling.await(
                    script + " has ended",
                    Duration.ofMinutes(40),
                    Duration.ofSeconds(1),
                    () -> test.isAlive() ? Optional.empty() : Optional.of(test.awaitExit()));
            assumeTrue(status != REQUIREMENT_MISSING, () -> test.log().tail(1));
            assertEquals(
                    0,
                    status,
                    () -> "see " + test.logFile().toAbsolutePath() + ":\n"
                            + test.log().tail(10));
        }
    }
}

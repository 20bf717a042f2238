package io.actd.node.architecture;

import static io.actd.node.architecture.Repository.ROOT;
import static io.actd.node.architecture.Repository.read;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.actors.member.MemberConfig.AutoCompaction;
import io.actd.node.config.NodeConfig;
import java.time.Duration;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The settings that the files in {@code deploy} give a member. */
class DeploymentFilesTest {
    @ParameterizedTest
    @ValueSource(strings = {"deploy/systemd/actd.service", "deploy/helm/actd/values.yaml"})
    void deployedMember_compactsAutomatically(String file) throws Exception {
        var retention = Pattern.compile(
                        "(?m)^[^#\n]*(?:ETCD_AUTO_COMPACTION_RETENTION=|auto-compaction-retention: )(\\w+)")
                .matcher(read(ROOT.resolve(file)));
        assertTrue(retention.find());
        var config = NodeConfig.parse(Map.of("auto-compaction-retention", retention.group(1)));
        assertEquals(
                new AutoCompaction.Periodic(Duration.ofHours(1)),
                config.member().autoCompaction());
    }
}

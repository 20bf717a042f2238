package io.actd.extensions.managed;

import io.actd.actors.cluster.TestCluster;
import io.actd.actors.member.CorruptionCheckSettings;
import io.actd.actors.member.MemberConfig;
import io.actd.actors.member.MemberExtensions;
import io.actd.protocol.extension.MembershipSettings;
import java.nio.file.Path;
import java.util.List;

/** Starts three members with managed membership, without their start protocol. */
final class ManagedTestCluster {
    private ManagedTestCluster() {}

    static TestCluster start(Path dir, MembershipSettings settings, boolean strict, CorruptionCheckSettings checks) {
        var extensions = new MemberExtensions(
                List.of(new ManagedExtension()), List.of(), new ManagedController(settings, event -> {}));
        var cluster = TestCluster.withExtensions(
                dir, new MemberConfig.Reconfiguration(strict, 1, true, ""), checks, extensions);
        cluster.awaitAll("managed", member -> ManagedTable.of(member.api()).isEnabled());
        return cluster;
    }
}

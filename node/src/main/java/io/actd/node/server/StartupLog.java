package io.actd.node.server;

import io.actd.actors.member.MemberConfig;
import io.actd.extensions.api.TerminalText;
import io.actd.extensions.api.Url;
import io.actd.node.config.NodeConfig;
import io.actd.node.config.Version;
import io.actd.persistence.identity.MemberIds;
import io.actd.protocol.ServerVersion;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs the identity and the settings with which a member starts (spec OP-31). */
final class StartupLog {
    private static final Logger log = LoggerFactory.getLogger(StartupLog.class);

    private StartupLog() {}

    static void write(NodeConfig config, MemberConfig started, boolean restart) {
        var self = started.self();
        var id = MemberIds.hex(self.getID());
        var cluster = MemberIds.hex(started.clusterId());
        log.atInfo()
                .addKeyValue("etcd-version", ServerVersion.ETCD)
                .addKeyValue("actd-version", ServerVersion.ACTD)
                .addKeyValue("go-version", "java" + Runtime.version())
                .addKeyValue("go-arch", Version.platform())
                .addKeyValue("max-cpu-set", Runtime.getRuntime().availableProcessors())
                .addKeyValue("name", config.name())
                .addKeyValue("data-dir", config.dataDir())
                .addKeyValue("wal-dir", config.walDir())
                .addKeyValue("heartbeat-interval", config.member().heartbeat())
                .addKeyValue("election-timeout", config.member().electionTimeout())
                .addKeyValue("snapshot-count", config.member().snapshotCount())
                .addKeyValue("snapshot-catchup-entries", config.member().catchupEntries())
                .addKeyValue("quota-backend-bytes", config.member().quotaBytes())
                .addKeyValue("disk-reserve-bytes", config.member().diskReserveBytes())
                .addKeyValue(
                        "initial-advertise-peer-urls", Url.texts(config.urls().advertisedPeers()))
                .addKeyValue("listen-peer-urls", Url.texts(config.urls().peers()))
                .addKeyValue("advertise-client-urls", Url.texts(config.urls().advertisedClients()))
                .addKeyValue("listen-client-urls", Url.texts(config.urls().clients()))
                .addKeyValue("listen-metrics-urls", Url.texts(config.urls().metrics()))
                .addKeyValue("listen-management-urls", Url.texts(config.urls().management()))
                .addArgument(new TerminalText(
                        "  Data directory  " + config.dataDir().toAbsolutePath().normalize()))
                .log("starting an etcd server");
        log.atInfo()
                .addKeyValue("local-member-id", id)
                .addKeyValue("cluster-id", cluster)
                .log(restart ? "restarting local member" : "starting local member");
        log.atInfo()
                .addKeyValue("local-member-id", id)
                .addKeyValue("local-server-version", ServerVersion.ETCD)
                .addKeyValue("cluster-id", cluster)
                .addKeyValue("cluster-version", "to_be_decided")
                .log("starting etcd server");
        if (restart) return;
        for (var member : started.initialMembers()) {
            log.atInfo()
                    .addKeyValue("cluster-id", cluster)
                    .addKeyValue("local-member-id", id)
                    .addKeyValue("added-peer-id", MemberIds.hex(member.getID()))
                    .addKeyValue("added-peer-peer-urls", List.copyOf(member.getPeerURLsList()))
                    .log("added member");
        }
    }
}

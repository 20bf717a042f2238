package io.actd.node.run;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.actd.api.audit.AuditConfig;
import io.actd.api.config.ApiConfig;
import io.actd.member.MemberConfig;
import io.actd.node.config.Identity;
import io.actd.node.config.NodeConfig;
import io.actd.node.config.Version;
import io.actd.peer.PeerConfig;
import io.actd.peer.PeerPort;
import io.actd.protocol.ServerVersion;
import org.jspecify.annotations.Nullable;

/** Translates the configuration of the process for its parts. */
final class Parts {
    /** The name of every member's actor system, which is part of its address. */
    static final String SYSTEM_NAME = "actd";

    private Parts() {}

    /**
     * Pekko's settings, with the peer URLs as addresses.
     *
     * @param overrides of the program
     * @param classes where Pekko looks for classes, too: with another loader the library would parse the settings of all jars
     *     again
     */
    static Config system(NodeConfig config, Config overrides, ClassLoader classes) {
        var listen = PeerPort.arteryUrl(config.places().peers().getFirst().secure());
        var advertised = StartLog.texts(config.places().advertisedPeers());
        return overrides
                .withFallback(PeerConfig.of(listen, advertised))
                .withFallback(ConfigFactory.parseResources(Parts.class, "actd.conf"))
                .withFallback(ConfigFactory.defaultReference(classes))
                .resolve();
    }

    static MemberConfig member(NodeConfig config, Identity identity) {
        var timing = config.timing();
        var history = config.history();
        return new MemberConfig(
                identity.self(),
                identity.clusterId(),
                identity.start(),
                identity.all(),
                config.dataDir(),
                config.walDir(),
                history.maxWals(),
                timing.heartbeat(),
                timing.electionTimeout(),
                timing.preVote(),
                timing.headStart(),
                history.snapshotCount(),
                history.catchupEntries(),
                history.quotaBytes(),
                history.diskReserveBytes(),
                config.limits().maxRequestBytes(),
                config.limits().watchProgressInterval(),
                config.leaseCheckpoints(),
                history.compactionBatchRows(),
                history.compactionPause(),
                history.autoCompaction(),
                config.reconfiguration(),
                ServerVersion.CURRENT.toString(),
                config.corruptionChecks());
    }

    static ApiConfig api(NodeConfig config, Security security) {
        var limits = config.limits();
        return new ApiConfig(
                Version.ETCD,
                limits.maxRequestBytes(),
                limits.maxTxnOps(),
                config.history().quotaBytes(),
                limits.maxConcurrentStreams(),
                limits.maxConnectionsPerAddress(),
                config.timing().electionTimeout(),
                limits.pingInterval(),
                limits.pingTimeout(),
                limits.corsOrigins(),
                limits.hostWhitelist(),
                limits.learnerReads(),
                limits.gateway(),
                security.logins(),
                audit(config, security));
    }

    private static @Nullable AuditConfig audit(NodeConfig config, Security security) {
        var settings = config.audit().orElse(null);
        return settings == null
                ? null
                : new AuditConfig(security.audit().orElseThrow(), settings.kinds(), settings.prefixes());
    }
}

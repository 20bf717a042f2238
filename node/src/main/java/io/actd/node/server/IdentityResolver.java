package io.actd.node.server;

import io.actd.actors.bootstrap.ClusterInfoClient;
import io.actd.actors.bootstrap.JoinMessage.DescribeResponse;
import io.actd.actors.bootstrap.JoinMessage.NotReady;
import io.actd.actors.bootstrap.JoinMessage.Starting;
import io.actd.node.config.InitialCluster;
import io.actd.node.config.MemberIdentity;
import io.actd.node.config.NodeConfig;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.identity.DiskIdentity;
import io.actd.persistence.wal.WalMetadata;
import org.jspecify.annotations.Nullable;

/**
 * Determines the identity of a starting member, and reports its state to peers and health checks until the member runs.
 * One thread resolves; any thread may read the state.
 */
final class IdentityResolver {
    private final NodeConfig config;
    private final Environment environment;
    private final ClusterInfoClient directoryClient;

    /** The response to peers during a restart. */
    private volatile DescribeResponse starting = NotReady.INSTANCE;

    /** Null on a restart, and before {@link #resolve} is called. */
    private volatile @Nullable BootstrapOrJoin inProgress;

    IdentityResolver(NodeConfig config, Environment environment, ClusterInfoClient directoryClient) {
        this.config = config;
        this.environment = environment;
        this.directoryClient = directoryClient;
    }

    /** Loading a large store is slow, and a peer that joins meanwhile must still learn of this incarnation. */
    void announceIncarnation(WalMetadata wal) {
        var disk = DiskIdentity.read(environment.disk(), config.walDir());
        if (disk != null) starting = new Starting(wal.clusterId(), disk.incarnation());
    }

    /** Returns the identity. Without a WAL, blocks until the member has bootstrapped or joined a cluster. */
    MemberIdentity resolve(StartMode mode) throws StartupException {
        return switch (mode) {
            case StartMode.Restart(var wal) -> MemberIdentity.forRestart(config, wal.memberId(), wal.clusterId());
            case StartMode.Fresh(var cluster, var rejoin) -> bootstrapOrJoin(cluster, rejoin);
        };
    }

    private MemberIdentity bootstrapOrJoin(InitialCluster cluster, boolean rejoin) throws StartupException {
        var disk = rejoin ? DiskIdentity.generate(environment) : DiskIdentity.of(environment, config.walDir());
        var attempt = new BootstrapOrJoin(cluster, directoryClient, disk.disk(), !rejoin);
        inProgress = attempt;
        var result = attempt.resolve();
        if (rejoin) DataDir.setAside(config);
        disk.withIncarnation(result.incarnation(), environment, config.walDir());
        return result.identity();
    }

    /** Returns why the member is not running yet. */
    String waitReason() {
        var attempt = inProgress;
        return attempt == null ? "the member is starting" : attempt.waitReason();
    }

    /** Returns the response to peers that query this member before it has opened its store. */
    DescribeResponse describe() {
        var attempt = inProgress;
        return attempt == null ? starting : attempt.response();
    }
}

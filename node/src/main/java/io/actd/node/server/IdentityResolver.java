package io.actd.node.server;

import io.actd.actors.bootstrap.ClusterInfoClient;
import io.actd.actors.bootstrap.JoinMessage.DescribeResponse;
import io.actd.actors.bootstrap.JoinMessage.NotReady;
import io.actd.actors.bootstrap.JoinMessage.Starting;
import io.actd.actors.bootstrap.ManagedStart;
import io.actd.node.config.InitialCluster;
import io.actd.node.config.MemberIdentity;
import io.actd.node.config.NodeConfig;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.identity.DiskIdentity;
import io.actd.persistence.identity.MarkerFile;
import io.actd.persistence.wal.WalMetadata;
import io.actd.protocol.join.ClusterInfoResponse;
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

    /** Takes the place of {@link #inProgress} with managed membership. */
    private volatile @Nullable ManagedStartDriver managedStart;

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
            case StartMode.Managed managed -> startManaged(managed);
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

    private MemberIdentity startManaged(StartMode.Managed mode) throws StartupException {
        var disk = mode.rejoin() ? DiskIdentity.generate(environment) : DiskIdentity.of(environment, config.walDir());
        var flags = mode.flags().process();
        var electionTimeout = config.member().electionTimeout();
        var start = mode.rejoin()
                ? ManagedStart.rejoin(flags, disk, formerIncarnationId(), environment.clock(), electionTimeout)
                : ManagedStart.first(flags, disk, environment.clock(), electionTimeout);
        var driver = new ManagedStartDriver(
                start, directoryClient.network(), mode.flags().discoveryUrls(), mode.knownUrls());
        managedStart = driver;
        var accepted = driver.resolve(found -> disk.withIncarnation(found, environment, config.walDir()));
        if (mode.rejoin()) DataDir.setAside(config);
        disk.withIncarnation(accepted.incarnation(), environment, config.walDir());
        return MemberIdentity.of(config, accepted);
    }

    /** Returns the incarnation of the data on this disk; 0 if it is unknown, or a duplicate bootstrap. */
    private long formerIncarnationId() {
        var former = DiskIdentity.read(environment.disk(), config.walDir());
        boolean superseded =
                MarkerFile.SUPERSEDED.read(environment.disk(), config.dataDir()).isPresent();
        return former == null || !former.used() || superseded
                ? 0
                : former.incarnation().id();
    }

    /** Returns the response of a {@link ManagedStart} if there is one and the member has nothing to describe yet. */
    ClusterInfoResponse orManagedStart(ClusterInfoResponse description) {
        var driver = managedStart;
        return driver == null || description.hasIncarnation() ? description : driver.response();
    }

    /** Returns why the member is not running yet. */
    String waitReason() {
        var driver = managedStart;
        if (driver != null) return driver.waitReason();
        var attempt = inProgress;
        return attempt == null ? "the member is starting" : attempt.waitReason();
    }

    /** Returns the response to peers that query this member before it has opened its store. */
    DescribeResponse describe() {
        var attempt = inProgress;
        return attempt == null ? starting : attempt.response();
    }
}

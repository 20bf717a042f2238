package io.actd.node.server;

import io.actd.actors.bootstrap.StartMode;
import io.actd.extensions.api.BadValueException;
import io.actd.extensions.api.ConfigException;
import io.actd.extensions.api.Url;
import io.actd.node.config.InitialClusterFlags;
import io.actd.node.config.NodeConfig;
import io.actd.node.discovery.Discovery;
import io.actd.node.discovery.DiscoveryException;
import io.actd.persistence.environment.Disk;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.environment.SystemDisk;
import io.actd.persistence.identity.MarkerFile;
import io.actd.persistence.wal.WalMetadata;
import io.actd.protocol.TlsException;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * How a member starts, as its data directory decides: with its WAL, as a new member, or by rejoining its cluster with
 * an empty disk.
 */
record StartPlan(NodeConfig config, StartMode mode, Security security) {
    private static final Logger log = LoggerFactory.getLogger(StartPlan.class);

    /**
     * Checks the class path, the ports and the files, and claims the data directory. With a discovery service it waits
     * for all members, or until it is interrupted.
     *
     * @param wanted if it is a first start and there is a WAL, the member restarts instead
     * @param onClose receives the action that releases the directory, which must also run if this method fails
     */
    static StartPlan of(NodeConfig config, StartMode wanted, Environment environment, Consumer<Runnable> onClose)
            throws StartupException {
        ClassPath.check(config);
        try {
            var existing = supersededMarker(config).orElse(null);
            if (existing == null) return prepare(config, wanted, environment, onClose);
            var joining = rejoinConfig(config, environment.disk(), existing);
            var urls =
                    existing.peerUrls().values().stream().flatMap(List::stream).toList();
            return config.bootstrap().autoJoin().isPresent()
                    ? prepare(config, new StartMode.Rejoin(urls), environment, onClose)
                    : prepare(joining, new StartMode.Rejoin(List.of()), environment, onClose);
        } catch (ConfigException | DiscoveryException | TlsException e) {
            throw new StartupException(String.valueOf(e.getMessage()), e);
        }
    }

    private static StartPlan prepare(
            NodeConfig given, StartMode wanted, Environment environment, Consumer<Runnable> onClose)
            throws StartupException, ConfigException, DiscoveryException, TlsException {
        checkPorts(given.urls());
        onClose.accept(DataDir.claim(given.dataDir()));
        new EtcdDataDirConverter(given, environment).prepare();
        Optional<WalMetadata> wal = wanted instanceof StartMode.Rejoin
                ? Optional.empty()
                : DataDir.readWalMetadata(new SystemDisk(), given.walDir());
        if (wal.isPresent()) DataDir.checkRestored(new SystemDisk(), given);
        else if (wanted instanceof StartMode.First && !given.bootstrap().forceNew()) DataDir.requireNoStore(given);
        var config = wal.isPresent() ? given : withDiscoveredMembers(given);
        var security = Security.open(config);
        // A member that has a WAL ignores the bootstrap flags (spec OP-32).
        if (wal.isEmpty() && config.bootstrap().autoJoin().isEmpty()) InitialClusterFlags.check(config);
        return new StartPlan(config, wal.<StartMode>map(StartMode.Restart::new).orElse(wanted), security);
    }

    /**
     * Checks that a member whose disk has lost data may rejoin with an empty one.
     *
     * @throws StartupException with advice for the operator, if it may not
     */
    static void checkMayReplaceDisk(NodeConfig config, StartupException rollback) throws StartupException {
        if (config.bootstrap().forceNew() || !hasPeers(config)) throw rollback.withRestoreAdvice();
        if (config.bootstrap().replaceLostDisks()) return;
        throw new StartupException(
                rollback.getMessage() + "; its peers have the data: move " + config.dataDir()
                        + " aside and start this member again",
                rollback);
    }

    /**
     * Returns the configuration with which a stopped member joins the existing cluster.
     *
     * @param existing the content of its {@link MarkerFile#SUPERSEDED}
     * @throws StartupException if clients have written to this member: only the operator may discard those writes
     */
    private static NodeConfig rejoinConfig(NodeConfig config, Disk disk, MarkerFile.Members existing)
            throws StartupException {
        if (ClientWriteDetector.mayHaveWrites(disk, config.walDir())) {
            throw new StartupException(
                    "this member was started with an empty data directory and bootstrapped a cluster "
                            + "that exists already. It has accepted writes that the"
                            + " existing cluster does not have, so it serves "
                            + "no clients and keeps its data. To rejoin, move " + config.dataDir()
                            + (config.walDir().startsWith(config.dataDir()) ? "" : " and " + config.walDir())
                            + " aside and start this member "
                            + (config.bootstrap().autoJoin().isPresent()
                                    ? "again"
                                    : "with --initial-cluster=" + existing.initialCluster()
                                            + " --initial-cluster-state=existing")
                            + ". To read the writes, start a member on the moved directory "
                            + "with --force-new-cluster and other ports. To continue with this"
                            + " member's data instead, stop the others and start it "
                            + "once with --force-new-cluster");
        }
        try {
            return config.joining(Url.parseMap(existing.initialCluster()));
        } catch (BadValueException e) {
            throw new StartupException("cannot rejoin " + existing.initialCluster() + ": " + e.getMessage(), e);
        }
    }

    private static Optional<MarkerFile.Members> supersededMarker(NodeConfig config) {
        return config.bootstrap().forceNew()
                ? Optional.empty()
                : MarkerFile.SUPERSEDED.read(new SystemDisk(), config.dataDir());
    }

    private static boolean hasPeers(NodeConfig config) {
        if (config.bootstrap().autoJoin().isPresent()) return true;
        try {
            var discovered = withDiscoveredMembers(config);
            InitialClusterFlags.check(discovered);
            return !InitialClusterFlags.otherPeerUrls(discovered).isEmpty();
        } catch (ConfigException | DiscoveryException e) {
            return false; // the bootstrap flags are validated only on the first start
        }
    }

    /** Adds the initial members from the discovery service, if one is configured. Blocks until all have registered. */
    private static NodeConfig withDiscoveredMembers(NodeConfig config) throws DiscoveryException {
        var flags = config.bootstrap().discovery();
        if (flags.isEmpty()) return config;
        return config.withInitialMembers(Discovery.initialMembers(
                flags.get(), config.name(), config.urls().advertisedPeers()));
    }

    private static void checkPorts(NodeConfig.Urls places) throws StartupException {
        log.atInfo().addKeyValue("listen-peer-urls", Url.texts(places.peers())).log("configuring peer listeners");
        PortCheck.check("listen-peer-urls", places.peers());
        log.atInfo()
                .addKeyValue("listen-client-urls", Url.texts(places.clients()))
                .log("configuring client listeners");
        PortCheck.check("listen-client-urls", places.clients());
        PortCheck.check("listen-client-http-urls", places.http());
        PortCheck.check("listen-metrics-urls", places.metrics());
        PortCheck.check("listen-management-urls", places.management());
    }
}

package io.actd.node.server;

import io.actd.extensions.BadValueException;
import io.actd.extensions.Url;
import io.actd.node.config.InitialCluster;
import io.actd.node.config.NodeConfig;
import io.actd.node.discovery.Discovery;
import io.actd.node.discovery.DiscoveryException;
import io.actd.node.flag.ConfigException;
import io.actd.persistence.environment.Disk;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.environment.Failpoints;
import io.actd.persistence.environment.SystemDisk;
import io.actd.persistence.identity.MarkerFile;
import io.actd.persistence.wal.WalMetadata;
import io.actd.protocol.TlsException;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides from the data directory how a member starts: with its WAL, as a new member, or by rejoining its cluster with
 * an empty disk. Checks ports and files, then starts a {@link Node}, and tries again if the first attempt shows that the
 * member has to rejoin.
 */
record NodeLauncher(Failpoints failpoints, HostProcess host) {
    private static final Logger log = LoggerFactory.getLogger(NodeLauncher.class);

    /** See {@link Node#start}. */
    Node launch(NodeConfig config) throws StartupException {
        var existing = supersededMarker(config);
        if (existing.isPresent()) {
            var joining = rejoinConfig(config, new SystemDisk(), existing.get());
            if (config.bootstrap().autoJoin().isEmpty()) return attempt(joining, new StartMode.Rejoin(List.of()));
            var urls = existing.get().peerUrls().values().stream()
                    .flatMap(List::stream)
                    .toList();
            return rejoin(config, new RejoinException("its cluster was a duplicate", urls));
        }
        try {
            return attempt(config, new StartMode.First());
        } catch (StartupException e) {
            if (supersededMarker(config).isPresent()) return launch(config);
            if (e.getCause() instanceof RejoinException cause) return rejoin(config, cause);
            if (!e.isLogRollback()) throw e;
            if (config.bootstrap().forceNew() || !hasPeers(config)) throw e.withRestoreAdvice();
            if (!config.bootstrap().replaceLostDisks()) {
                throw new StartupException(
                        e.getMessage() + "; its peers have the data: move " + config.dataDir()
                                + " aside and start this member again",
                        e);
            }
            log.atWarn()
                    .addKeyValue("reason", e.getMessage())
                    .log("this member's disk has lost data; rejoining the cluster with an empty disk");
            return config.bootstrap().autoJoin().isPresent()
                    ? rejoin(config, new RejoinException("its disk has lost data", List.of()))
                    : attempt(config, new StartMode.Rejoin(List.of()));
        }
    }

    /** Joins the cluster under a new member ID. If the cluster no longer accepts this name, the process exits as a removed member does. */
    Node rejoin(NodeConfig config, RejoinException cause) throws StartupException {
        // A duplicate may have been detected while the removed member stopped. Its clients' writes must not be set
        // aside.
        var existing = supersededMarker(config);
        if (existing.isPresent()) rejoinConfig(config, new SystemDisk(), existing.get());
        log.atWarn().addKeyValue("reason", cause.getMessage()).log("rejoining the cluster under a new member ID");
        try {
            return attempt(config, new StartMode.Rejoin(cause.knownUrls()));
        } catch (StartupException e) {
            if (e.getCause() instanceof RejoinException again) return rejoin(config, again);
            if (e.isRemoval()) host.onExit(NodeExit.REMOVED, String.valueOf(e.getMessage()));
            throw e;
        }
    }

    /** Starts a node, or releases everything and throws. If the wanted mode is a first start and there is a WAL, it restarts instead. */
    private Node attempt(NodeConfig config, StartMode wanted) throws StartupException {
        var shutdownThread = new ShutdownThread();
        try {
            return attempt(config, wanted, shutdownThread);
        } catch (ConfigException | DiscoveryException | TlsException e) {
            shutdownThread.close().join();
            throw new StartupException(String.valueOf(e.getMessage()), e);
        } catch (Throwable failure) {
            shutdownThread.close().join();
            throw failure;
        }
    }

    private Node attempt(NodeConfig given, StartMode wanted, ShutdownThread shutdownThread)
            throws StartupException, ConfigException, DiscoveryException, TlsException {
        checkPorts(given.urls());
        DataDir.prepare(given.dataDir());
        DataDir.claim(given.dataDir(), shutdownThread);
        DataDir.deleteWarmUp(given);
        var environment = new Environment(host.clock(), new SystemDisk(), new SplittableRandom(), failpoints);
        new EtcdDataDirConverter(given, environment).prepare();
        Optional<WalMetadata> wal = wanted instanceof StartMode.Rejoin
                ? Optional.empty()
                : DataDir.readWalMetadata(new SystemDisk(), given.walDir());
        if (wal.isPresent()) DataDir.checkRestored(new SystemDisk(), given);
        else if (wanted instanceof StartMode.First && !given.bootstrap().forceNew()) DataDir.requireNoStore(given);
        var config = wal.isPresent() ? given : withDiscoveredMembers(given);
        var security = Security.open(config);
        // A member that has a WAL ignores the bootstrap flags (spec OP-32).
        if (wal.isEmpty() && config.bootstrap().autoJoin().isEmpty()) InitialCluster.check(config);
        var mode = wal.<StartMode>map(StartMode.Restart::new).orElse(wanted);
        var node = new Node(config, security, failpoints, host, shutdownThread);
        node.startUp(mode, () -> launch(given), cause -> () -> rejoin(given, cause));
        return node;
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
                            + "that exists already. It has accepted writes that the existing cluster does not have, so it serves "
                            + "no clients and keeps its data. To rejoin, move " + config.dataDir()
                            + (config.walDir().startsWith(config.dataDir()) ? "" : " and " + config.walDir())
                            + " aside and start this member "
                            + (config.bootstrap().autoJoin().isPresent()
                                    ? "again"
                                    : "with --initial-cluster=" + existing.initialCluster()
                                            + " --initial-cluster-state=existing")
                            + ". To read the writes, start a member on the moved directory "
                            + "with --force-new-cluster and other ports. To continue with this member's data instead, stop the others and start it "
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
            InitialCluster.check(discovered);
            return !InitialCluster.otherPeerUrls(discovered).isEmpty();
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

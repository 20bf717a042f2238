package io.actd.node.server;

import io.actd.actors.Member;
import io.actd.actors.bootstrap.StartMode;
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
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides from the data directory how a member starts: with its WAL, as a new member, or by rejoining its cluster with
 * an empty disk. Checks ports and files, starts one {@link NodeInstance}, and releases it again.
 * Thread-safe; the methods block.
 */
final class NodeLauncher {
    private static final Logger log = LoggerFactory.getLogger(NodeLauncher.class);

    private final Failpoints failpoints;
    private final HostProcess host;
    private final Consumer<Member.Report> reports;
    private final Deque<Runnable> cleanups = new ArrayDeque<>();
    private @Nullable NodeInstance instance;
    private boolean closed;

    NodeLauncher(Failpoints failpoints, HostProcess host, Consumer<Member.Report> reports) {
        this.failpoints = failpoints;
        this.host = host;
        this.reports = reports;
    }

    /**
     * Starts the member, unless {@link #close} was called. With a discovery service it waits for all members, or until it is interrupted.
     *
     * @param wanted if it is a first start and there is a WAL, the member restarts instead
     */
    synchronized void launch(NodeConfig config, StartMode wanted) throws StartupException {
        if (closed) return;
        try {
            var existing = supersededMarker(config);
            if (existing.isPresent()) joinExisting(config, existing.get());
            else start(config, wanted);
        } catch (ConfigException | DiscoveryException | TlsException e) {
            throw new StartupException(String.valueOf(e.getMessage()), e);
        }
    }

    private void joinExisting(NodeConfig config, MarkerFile.Members existing)
            throws StartupException, ConfigException, DiscoveryException, TlsException {
        var joining = rejoinConfig(config, new SystemDisk(), existing);
        var urls = existing.peerUrls().values().stream().flatMap(List::stream).toList();
        if (config.bootstrap().autoJoin().isPresent()) start(config, new StartMode.Rejoin(urls));
        else start(joining, new StartMode.Rejoin(List.of()));
    }

    private void start(NodeConfig given, StartMode wanted)
            throws StartupException, ConfigException, DiscoveryException, TlsException {
        checkPorts(given.urls());
        DataDir.prepare(given.dataDir());
        cleanups.push(DataDir.claim(given.dataDir()));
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
        instance = new NodeInstance(config, mode, security, failpoints, host, cleanups::push);
        instance.start(InitialCluster.startFlags(config), reports);
    }

    /** Returns the instance, once its member has sent a report. */
    synchronized NodeInstance instance() {
        return Objects.requireNonNull(instance);
    }

    /** Stops the member gracefully, and releases its ports, files and memory. Idempotent. */
    synchronized void close() {
        closed = true;
        instance = null;
        while (!cleanups.isEmpty()) {
            try {
                cleanups.pop().run();
            } catch (RuntimeException | Error e) {
                log.warn("failed to release a resource of the member", e);
            }
        }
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

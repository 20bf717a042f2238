package io.actd.multijvm.cluster;

import com.google.common.base.Throwables;
import io.actd.multijvm.client.Await;
import io.actd.multijvm.load.HistoryRecorder;
import io.actd.multijvm.server.ServerConfig;
import io.actd.multijvm.server.ServerUnderTest;
import io.actd.multijvm.server.Servers;
import io.actd.testkit.Ports;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * The processes of a cluster, the network between them, and the recorded history of their clients.
 *
 * <p>Starting three JVMs takes longer than most fault tests. Tests with the default settings therefore reuse the same
 * processes until one fails. Each test starts with the data that the previous one left, and its recorded history starts
 * with the first test.
 */
final class ClusterProcesses implements AutoCloseable {
    private static final String TOKEN = "faults";
    private static final String PROGRESS = "--experimental-watch-progress-notify-interval=500ms";
    private static final String EXISTING = "existing";

    /** Whether members behind proxies use mutual TLS and authentication. */
    private static final boolean SECURE = Boolean.getBoolean("faults.secure");

    private final Servers servers = new Servers();
    private final Network network = new Network();
    private final List<ClusterMember> members = new ArrayList<>(); // guarded by this
    private final List<PeerProxy> proxies = new ArrayList<>();
    private final Map<String, SmallDisk> disks = new HashMap<>();
    private final Map<String, PowerLossDisk> powerLossDisks = new HashMap<>();
    private final HistoryRecorder recorder = new HistoryRecorder();
    private final FaultCounters faults = new FaultCounters();
    private final Settings settings;
    private @Nullable NetworkNamespaces namespaces;

    /**
     * The settings of a fault test's cluster.
     *
     * @param program the server that the members run initially
     * @param diskMebibytes the size of each member's small disk; 0 for the host's disk
     * @param diskContent what is stored on the small disk
     * @param powerLossDisks whether each member has a disk that loses unsynced data in a power failure
     * @param fakeClockMember the name of the member with a fake wall clock; empty for none
     * @param dedicated whether the test shares its processes with no other test
     */
    record Settings(
            int size,
            ServerUnderTest program,
            int diskMebibytes,
            SmallDiskContent diskContent,
            boolean powerLossDisks,
            Wiring wiring,
            String fakeClockMember,
            boolean dedicated,
            List<String> flags) {
        private static final Settings DEFAULT = new Settings(
                3,
                ServerUnderTest.underTest(),
                0,
                SmallDiskContent.LOG_AND_STORE,
                false,
                Wiring.PROXIES,
                "",
                false,
                List.of());
    }

    /** How members reach each other. */
    enum Wiring {
        /** Directly: no link can be partitioned. */
        DIRECT,
        /** Through proxies, which can partition each link between two members. */
        PROXIES,
        /** Through network namespaces, as on separate hosts that can be unplugged. */
        NAMESPACES
    }

    private ClusterProcesses(Settings settings) {
        this.settings = settings;
    }

    /**
     * Returns the processes of the previous test if the settings allow it, or else a new instance without processes.
     */
    static ClusterProcesses of(Settings settings) {
        ClusterProcesses spare = ClusterPool.take();
        if (spare != null && settings.equals(Settings.DEFAULT)) {
            return spare;
        }
        if (spare != null) {
            spare.close();
        }
        return new ClusterProcesses(settings);
    }

    /** Keeps the processes for the next test if they have the default settings; kills them otherwise. */
    void release(ExtensionContext context) {
        if (settings.equals(Settings.DEFAULT)) {
            ClusterPool.keep(this, context);
        } else {
            close();
        }
    }

    /** Returns once all members serve. */
    void awaitReady() {
        boolean isNew = members.isEmpty();
        if (isNew) {
            start();
        }
        members.forEach(ClusterMember::awaitReady);
        if (isNew && isSecure()) {
            Await.pollSlowly(
                    "authentication is enabled",
                    Duration.ofMinutes(1),
                    AdminClient.of(members.getFirst())::tryEnableAuth);
        }
    }

    /** Whether the members use mutual TLS and authentication. */
    boolean isSecure() {
        return members.getFirst().config().address().tls();
    }

    private void start() {
        List<ServerConfig> configs = new ArrayList<>();
        for (int i = 1; i <= settings.size(); i++) {
            configs.add(configure("m" + i));
        }
        ServerConfig.cluster(configs, commonFlags().toArray(String[]::new)).forEach(this::start);
    }

    List<String> commonFlags() {
        List<String> all = new ArrayList<>(List.of("--initial-cluster-token", TOKEN, PROGRESS));
        all.addAll(settings.flags());
        return all;
    }

    Path newDirectory() {
        return servers.newDirectory();
    }

    /** Chooses the ports and the directory of a member, and starts its proxy if it needs one. */
    ServerConfig configure(String name) {
        ServerConfig config = servers.configure(settings.program());
        return switch (settings.wiring()) {
            case DIRECT -> config.in("", name);
            case PROXIES -> behindProxy(config.in("", name));
            case NAMESPACES -> namespaces().connect(config.in("", name));
        };
    }

    private ServerConfig behindProxy(ServerConfig config) {
        var at = config.address();
        int advertised = Ports.free(1)[0];
        proxies.add(new PeerProxy(config.name(), advertised, at.peerPort(), network, this::processes));
        return config.at(new ServerConfig.Address(at.host(), at.clientPort(), at.peerPort(), advertised, SECURE));
    }

    void heal() {
        network.heal();
        if (namespaces != null) {
            namespaces.plugIn();
        }
    }

    /** The members' network namespaces; only for {@link Wiring#NAMESPACES}. */
    NetworkNamespaces namespaces() {
        if (settings.wiring() != Wiring.NAMESPACES) {
            throw new IllegalStateException("not started in network namespaces");
        }
        if (namespaces == null) {
            namespaces = NetworkNamespaces.create();
        }
        return namespaces;
    }

    /** Starts a member without waiting for it. */
    ClusterMember start(ServerConfig usual) {
        ServerConfig config = settings.diskMebibytes() > 0 ? onSmallDisk(usual) : usual;
        if (settings.powerLossDisks()) {
            powerLossDisks.put(
                    config.name(),
                    PowerLossDisk.mount(
                            config.dataDir().getParent(), servers.newDirectory().resolve("disk")));
        }
        FakeTime clock = settings.fakeClockMember().equals(config.name())
                ? new FakeTime(config.dataDir().resolveSibling("offset"))
                : null;
        ClusterMember member = new ClusterMember(servers, config, faults, clock, powerLossDisks.get(config.name()));
        synchronized (this) {
            members.add(member);
        }
        return member;
    }

    private ServerConfig onSmallDisk(ServerConfig config) {
        Path home = config.dataDir().getParent();
        Path disk = settings.diskContent() == SmallDiskContent.LOG ? servers.newDirectory() : home;
        disks.put(config.name(), SmallDisk.mount(disk, settings.diskMebibytes()));
        return switch (settings.diskContent()) {
            case LOG_AND_STORE -> config;
            case LOG -> config.with("--wal-dir=" + disk.resolve("log"));
            case STORE -> config.with("--wal-dir=" + servers.newDirectory().resolve("log"));
        };
    }

    private synchronized Map<String, Long> processes() {
        Map<String, Long> pids = new HashMap<>();
        members.forEach(member -> pids.put(member.name(), member.process().pid()));
        return pids;
    }

    /** The settings of another member, wired like the first ones. */
    ServerConfig configureNext() {
        return configure("m" + (members.size() + 1));
    }

    /** Starts another member of the running cluster. */
    ClusterMember join(ServerConfig config) {
        ServerConfig first = members.get(0).config();
        String cluster = first.initialCluster() + "," + config.name() + "=" + config.peerUrl();
        return start(config.in(cluster, config.name(), existing(first)));
    }

    /** Starts a removed and wiped member as a new member, with its old name and addresses. */
    static void rejoin(ClusterMember member) {
        ServerConfig config = member.config();
        member.launch(config.in(config.initialCluster(), config.name(), existing(config)));
    }

    private static String[] existing(ServerConfig config) {
        List<String> flags = new ArrayList<>(config.extraFlags());
        if (!flags.contains(EXISTING)) {
            flags.addAll(List.of("--initial-cluster-state", EXISTING));
        }
        return flags.toArray(String[]::new);
    }

    List<ClusterMember> members() {
        return members;
    }

    Network network() {
        return network;
    }

    HistoryRecorder recorder() {
        return recorder;
    }

    FaultCounters faults() {
        return faults;
    }

    SmallDisk disk(ClusterMember member) {
        SmallDisk disk = disks.get(member.name());
        if (disk == null) {
            throw new IllegalStateException("not started on small disks");
        }
        return disk;
    }

    void keepLogs(ExtensionContext context) {
        servers.keepLogs(context);
    }

    /** Closes everything even if some of it fails, and throws the first failure at the end. */
    @Override
    public void close() {
        List<AutoCloseable> all = new ArrayList<>();
        members.forEach(member -> all.add(member.process()));
        all.add(network);
        all.addAll(disks.values());
        all.addAll(powerLossDisks.values());
        all.addAll(proxies);
        if (namespaces != null) {
            all.add(namespaces);
        }
        all.add(servers::closeAll);
        List<Throwable> failures =
                all.stream().flatMap(one -> failure(one).stream()).toList();
        if (!failures.isEmpty()) {
            failures.stream().skip(1).forEach(failures.get(0)::addSuppressed);
            Throwables.throwIfUnchecked(failures.get(0));
            throw new IllegalStateException(failures.get(0));
        }
    }

    private static Optional<Throwable> failure(AutoCloseable closing) {
        try {
            closing.close();
            return Optional.empty();
        } catch (Exception | AssertionError e) {
            return Optional.of(e);
        }
    }
}

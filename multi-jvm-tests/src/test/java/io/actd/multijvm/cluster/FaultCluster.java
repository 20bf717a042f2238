package io.actd.multijvm.cluster;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.common.io.Closer;
import io.actd.multijvm.client.Await;
import io.actd.multijvm.cluster.FaultCounters.Kind;
import io.actd.multijvm.report.TestCounters;
import io.actd.multijvm.server.Members;
import io.actd.multijvm.server.ServerConfig;
import io.actd.multijvm.server.ServerUnderTest;
import io.actd.multijvm.server.Servers;
import io.actd.protocol.api.AlarmRequest;
import io.actd.protocol.api.AlarmType;
import io.actd.protocol.api.AuthEnableRequest;
import io.actd.protocol.api.AuthGrpc;
import io.actd.protocol.api.AuthUserAddRequest;
import io.actd.protocol.api.AuthUserGrantRoleRequest;
import io.actd.protocol.api.ClusterGrpc;
import io.actd.protocol.api.MaintenanceGrpc;
import io.actd.protocol.api.MemberAddRequest;
import io.actd.protocol.api.MemberRemoveRequest;
import io.actd.protocol.api.MoveLeaderRequest;
import io.actd.protocol.auth.UserAddOptions;
import io.actd.testkit.LogLines;
import io.actd.testkit.MemberFlags;
import io.actd.testkit.Network;
import io.actd.testkit.TcpProxy.Link;
import io.actd.testkit.TestSize;
import io.actd.testkit.fault.Scenario;
import java.io.Closeable;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiPredicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * The cluster of a fault test, with a method for each fault that concerns several members. A test gets it from a
 * {@link ClusterExtension}.
 */
public final class FaultCluster extends Members<ClusterMember> implements Closeable {
    private static final List<String> COMMON_FLAGS =
            List.of("--initial-cluster-token=faults", "--experimental-watch-progress-notify-interval=500ms");

    /** Concurrent requests at each member, in addition to the clients that wait for each response. */
    private static final int IN_FLIGHT = Integer.getInteger("faults.flight", TestSize.of(3, 8));

    private static final int SCALE = Integer.getInteger("faults.scale", 1);
    private static final long SEED = Long.getLong("faults.seed", new Random().nextInt(Integer.MAX_VALUE));

    static {
        System.out.println("New seed of the fault tests in this JVM: -Dfaults.seed=" + SEED);
    }

    private final Random random = new Random(SEED);
    private final Servers servers = new Servers();
    private final Set<ClusterMember> unplugged = ConcurrentHashMap.newKeySet();
    private final Network network = new Network();
    private final FaultCounters faults = new FaultCounters();

    /** Closes in reverse order, so a member is killed before its disk is unmounted and its directory is deleted. */
    private final Closer resources = Closer.create();

    private ServerUnderTest program = ServerUnderTest.underTest();

    /** Whether the members use mutual TLS and authentication. */
    private boolean secure = Boolean.getBoolean("faults.secure");

    private final Map<String, String> environment = new HashMap<>();
    private boolean proxies;
    private boolean powerLossDisks;
    private int diskMebibytes;
    private List<SmallDiskContent> diskContents = List.of();
    private String fakeClockMember = "";
    private Duration syncDelay = Duration.ZERO;
    private @Nullable NetworkNamespaces namespaces;
    private @Nullable PacketLoss packetLoss;
    private @Nullable ManagedCluster managed;

    /** What the clients of earlier tests have recorded. */
    private Load.Past past = Load.Past.none();

    /** The clients of the current test. */
    private @Nullable Load load;

    /** Starts no process yet. */
    FaultCluster() {
        super(List.of());
        resources.register(servers::closeAll);
    }

    /** The number of repetitions in a test: {@code n} × {@code -Dfaults.scale}. */
    public static int times(int n) {
        return n * SCALE;
    }

    /** The seed of the tests' random choices: {@code -Dfaults.seed}, or else a new one in each JVM. */
    public static long seed() {
        return SEED;
    }

    /** The source of a test's random choices. */
    public Random random() {
        return random;
    }

    /** Runs the members with the launcher's own JVM options, instead of those that make tests faster. */
    public FaultCluster withDefaultJvmOptions() {
        environment.put("ACTD_JAVA_OPTS", "");
        return this;
    }

    /** Stores the members' data in RocksDB, which is the default on arm64 and macOS. */
    public FaultCluster onRocksDb() {
        environment.put("ETCD_BACKEND", "rocksdb");
        return this;
    }

    /** Lets {@link ClusterMember#slowDisk} make every sync of the WAL take this long. */
    public FaultCluster withSyncDelay(Duration delay) {
        syncDelay = delay;
        return this;
    }

    /** Connects the members through proxies, so that the test can partition them. */
    public FaultCluster withProxies() {
        proxies = true;
        return this;
    }

    /** Starts the members with the previous build, which {@link ClusterMember#restartAs} can upgrade. */
    public FaultCluster withPreviousBuild() {
        program = ServerUnderTest.PREVIOUS_ACTD;
        secure = false;
        return this;
    }

    /** Gives this member a fake wall clock, which makes it slower. */
    public FaultCluster withFakeClock(String member) {
        assumeTrue(FakeTime.isPossible(), "libfaketime is not installed");
        fakeClockMember = member;
        return this;
    }

    /** Gives each member its own network namespace, for {@link #unplug}. */
    public FaultCluster inNetworkNamespaces() {
        assumeTrue(NetworkNamespaces.isPossible(), "only root with iproute2 can have network namespaces");
        namespaces = NetworkNamespaces.create();
        resources.register(namespaces::close);
        secure = false;
        return this;
    }

    /** Gives each member a disk of this size, which holds only the part of its data that is listed at its index. */
    public FaultCluster onDisksOf(int mebibytes, SmallDiskContent... contents) {
        assumeTrue(SmallDisk.isPossible(), "only root can mount small disks");
        diskMebibytes = mebibytes;
        diskContents = List.of(contents);
        return this;
    }

    /** Gives each member a disk that loses unsynced data in a power failure, for {@link ClusterMember#losePower}. */
    public FaultCluster onPowerLossDisks() {
        assumeTrue(PowerLossDisk.isPossible(), "only root with loop devices can mount power-loss disks");
        powerLossDisks = true;
        return this;
    }

    /** Starts members {@code m1}, {@code m2}… and returns once all serve clients. */
    public FaultCluster start(int size, String... flags) {
        ServerConfig.cluster(configure(size), withCommonFlags(List.of(flags))).forEach(this::launch);
        members().forEach(ClusterMember::awaitReady);
        if (secure) enableAuthentication(member(0));
        return this;
    }

    /** Prepares this many processes with managed membership and three voters, and starts none. */
    public ManagedCluster managed(int size, String... flags) {
        assumeTrue(program != ServerUnderTest.ETCD, "only actd manages its membership");
        secure = false;
        var configs = configure(size);
        var peerUrls = configs.stream().map(ServerConfig::peerUrl).toList();
        var all =
                new ArrayList<>(MemberFlags.managed(ManagedCluster.INITIAL_MEMBERS, peerUrls, servers.newDirectory()));
        all.addAll(List.of(flags));
        managed = new ManagedCluster(
                this,
                configs.stream()
                        .map(config -> config.in("", config.name(), withCommonFlags(all)))
                        .toList());
        return managed;
    }

    /** The processes that {@link #managed(int, String...)} has prepared. */
    public ManagedCluster managed() {
        return requireNonNull(managed);
    }

    private static String[] withCommonFlags(List<String> flags) {
        return Stream.concat(COMMON_FLAGS.stream(), flags.stream()).toArray(String[]::new);
    }

    private List<ServerConfig> configure(int size) {
        return IntStream.rangeClosed(1, size)
                .mapToObj(
                        i -> connect(servers.configure(program).in("", "m" + i).withEnvironment(environment)))
                .toList();
    }

    /** Returns the configuration with the addresses at which the peers reach the member. */
    private ServerConfig connect(ServerConfig config) {
        if (namespaces != null) return namespaces.connect(config);
        int advertised = proxies
                ? resources
                        .register(network.proxy(config.name(), 0, config.peerUrl()))
                        .port()
                : config.peerPort();
        return config.at(new ServerConfig.Address(
                config.address().host(), config.clientPort(), config.peerPort(), advertised, secure));
    }

    /** Mounts the disks of a member, and starts it without waiting. */
    ClusterMember launch(ServerConfig usual) {
        var home = usual.dataDir().getParent();
        var config = usual;
        SmallDisk smallDisk = null;
        if (diskMebibytes > 0) {
            var diskContent = diskContents.get(members().size());
            var elsewhere = servers.newDirectory();
            smallDisk = resources.register(
                    SmallDisk.mount(diskContent == SmallDiskContent.LOG ? elsewhere : home, diskMebibytes));
            if (diskContent != SmallDiskContent.LOG_AND_STORE) {
                config = config.with("--wal-dir=" + elsewhere.resolve("log"));
            }
        }
        var powerLossDisk = powerLossDisks
                ? resources.register(
                        PowerLossDisk.mount(home, servers.newDirectory().resolve("disk")))
                : null;
        var clock = fakeClockMember.equals(usual.name()) ? new FakeTime(home.resolve("offset")) : null;
        var slowDisk = syncDelay.isZero() ? null : new SlowDisk(home.resolve("slow"), syncDelay);
        var variables = new HashMap<>(config.environment());
        if (clock != null) variables.putAll(clock.environment());
        if (slowDisk != null) variables.putAll(slowDisk.environment());
        var complete = config.withEnvironment(variables);
        var devices = new ClusterMember.Devices(clock, smallDisk, powerLossDisk, slowDisk);
        var member = servers.launchWith(logFile -> new ClusterMember(complete, logFile, faults, devices));
        resources.register(member::close);
        network.register(member.name(), member::pid);
        add(member);
        return member;
    }

    /** Adds the user {@code root}, who has a certificate instead of a password. */
    private static void enableAuthentication(ClusterMember member) {
        var user = AuthUserAddRequest.newBuilder()
                .setName("root")
                .setOptions(UserAddOptions.newBuilder().setNoPassword(true));
        var grant = AuthUserGrantRoleRequest.newBuilder().setUser("root").setRole("root");
        member.callUntilDone(AuthGrpc.getUserAddMethod(), user.build(), "user name already exists");
        member.callUntilDone(AuthGrpc.getUserGrantRoleMethod(), grant.build());
        member.callUntilDone(AuthGrpc.getAuthEnableMethod(), AuthEnableRequest.getDefaultInstance());
    }

    /** Starts the default clients and a few concurrent requests at each member, and returns once writes succeed. */
    public Load load() {
        return lightLoad(Duration.ZERO).addConcurrentRequests(IN_FLIGHT);
    }

    /** Starts the default clients, which pause this long between two calls, and returns once writes succeed. */
    public Load lightLoad(Duration thinkTime) {
        load = Load.start(members(), thinkTime, random.nextLong(), past);
        if (program != ServerUnderTest.ETCD) {
            load.expiringPuts();
            load.quotaWriters();
        }
        return load.awaitWrites(50);
    }

    /** Plays the scenario {@code -Dfaults.scale} times. Starts the default {@link #load} unless the test has one. */
    public void play(Scenario scenario) {
        assertEquals(scenario.members(), members().size(), "the members of " + scenario);
        var clients = load == null ? load() : load;
        for (int i = 0; i < SCALE; i++) scenario.playOn(new LoadedCluster(this, clients, random));
    }

    /** Partitions the member from the other running members, in both directions. */
    public void partition(ClusterMember member) {
        blockLinks((from, to) -> from == member || to == member);
    }

    /** The member receives nothing from its peers, but they receive all that it sends. */
    public void isolateInbound(ClusterMember member) {
        blockLinks((from, to) -> to == member);
    }

    /** The peers receive nothing from the member, but it receives all that they send. */
    public void isolateOutbound(ClusterMember member) {
        blockLinks((from, to) -> from == member);
    }

    /** Each member can send only to the next member, and the last only to the first. */
    public void ring() {
        var members = members();
        blockLinks((from, to) -> (members.indexOf(from) + 1) % members.size() != members.indexOf(to));
    }

    /** Returns once each blocked link has held back data, so a partition that affects nobody fails the test. */
    private void blockLinks(BiPredicate<ClusterMember, ClusterMember> which) {
        assertTrue(proxies, "a partition needs withProxies()");
        var links = new ArrayList<Link>();
        for (var from : running()) {
            for (var to : running()) {
                if (from != to && which.test(from, to)) links.add(network.link(from.name(), to.name()));
            }
        }
        links.forEach(Link::block);
        Await.until("the partition holds back data", () -> links.stream().allMatch(Link::hasHeldBack));
        faults.record(Kind.PARTITION);
    }

    /** Unplugs the member: all packets from and to it are silently dropped, including those of clients. */
    public void unplug(ClusterMember member) {
        member.awaitStatus();
        requireNonNull(namespaces).pull(member.name());
        unplugged.add(member);
        Await.until(member + " is unreachable", () -> member.status().isEmpty());
        faults.record(Kind.PARTITION);
    }

    /** Omits the unplugged members, because each call to them would wait for its deadline. */
    @Override
    public List<ClusterMember> running() {
        return super.running().stream()
                .filter(member -> !unplugged.contains(member))
                .toList();
    }

    /** Starts dropping this percentage of the packets between members, and returns once some were dropped. */
    public void losePackets(int percent) {
        assumeTrue(PacketLoss.isPossible(), "only root with nftables can lose packets");
        var loss = PacketLoss.of(
                percent,
                members().stream().map(member -> member.config().peerPort()).toList());
        packetLoss = loss;
        Await.pollSlowly("packets are lost", () -> Optional.of(loss.lost()).filter(lost -> lost > 0));
        faults.record(Kind.PACKETS_LOST);
    }

    /** Heals the network, resumes the paused members, and starts those that are down. */
    public void heal() {
        healNetwork();
        members().stream()
                .filter(member -> member.isAlive() && member.isPaused())
                .forEach(ClusterMember::resume);
        restartAll();
    }

    /**
     * Ends all partitions, delivers the data that they held back, reconnects unplugged members, and stops packet loss.
     */
    private void healNetwork() {
        network.heal();
        if (namespaces != null) namespaces.plugIn();
        unplugged.clear();
        if (packetLoss != null) packetLoss.close();
        packetLoss = null;
    }

    /** Waits until every member reports the NOSPACE alarm of this member. */
    public void awaitNoSpaceAlarm(ClusterMember raisedBy) {
        String alarm = "memberID:" + Long.toUnsignedString(raisedBy.id()) + " alarm:NOSPACE";
        for (var member : members()) {
            Await.pollSlowly(alarm + " at " + member, () -> member.status()
                    .filter(status -> status.getErrorsList().contains(alarm)));
        }
        faults.record(Kind.DISK_FULL);
    }

    /** Disarms the NOSPACE alarm of this member. */
    public void disarm(ClusterMember raisedBy) {
        var request = AlarmRequest.newBuilder()
                .setAction(AlarmRequest.AlarmAction.DEACTIVATE)
                .setMemberID(raisedBy.id())
                .setAlarm(AlarmType.NOSPACE);
        leader().callUntilDone(MaintenanceGrpc.getAlarmMethod(), request.build());
    }

    /** Kills all members at once. */
    public void killAll() {
        members().parallelStream().forEach(ClusterMember::kill);
    }

    /**
     * Kills between one and all members at random, and starts them again without waiting. The first member returns at a
     * new peer address.
     */
    public void killAndLaunchSome() {
        var shuffled = new ArrayList<>(members());
        Collections.shuffle(shuffled, random);
        var killed = shuffled.subList(0, 1 + random.nextInt(shuffled.size()));
        killed.forEach(ClusterMember::kill);
        for (var member : killed) {
            if (member == member(0)) member.relaunchAtNewAddress();
            else member.relaunch();
        }
    }

    /** Sends SIGTERM to these members at once, and returns when they have exited. */
    public void stopAtOnce(List<ClusterMember> stopping) {
        stopping.forEach(ClusterMember::beginStop);
        stopping.forEach(ClusterMember::awaitStopped);
    }

    /** Cuts the power of all members at once. */
    public void losePowerEverywhere() {
        members().parallelStream().forEach(ClusterMember::cutPower);
        members().parallelStream().forEach(ClusterMember::killAfterPowerLoss);
        faults.record(Kind.POWER_LOST_EVERYWHERE);
    }

    /** Starts all members that are down. Fails if one of them has exited unexpectedly. */
    public void restartAll() {
        var down = members().stream().filter(member -> !member.isAlive()).toList();
        down.forEach(ClusterMember::relaunch);
        down.forEach(ClusterMember::awaitReady);
    }

    /**
     * Transfers leadership to this member. The leader aborts the transfer while the member lags, so this tries again.
     */
    public void moveLeader(ClusterMember to) {
        if (leader() == to) return;
        var request = MoveLeaderRequest.newBuilder().setTargetID(to.id()).build();
        Await.pollSlowly(to + " leads", () -> {
            leader().tryCall(MaintenanceGrpc.getMoveLeaderMethod(), request);
            return Optional.of(leader()).filter(now -> now == to);
        });
        faults.record(Kind.LEADER_MOVED);
    }

    /** Kills a member, removes it from the cluster, and wipes its data. */
    public void killAndRemove(ClusterMember member) {
        var request = MemberRemoveRequest.newBuilder().setID(member.id()).build();
        member.kill();
        leader().callUntilDone(ClusterGrpc.getMemberRemoveMethod(), request, "member not found");
        member.wipe();
        faults.record(Kind.REMOVE);
    }

    /** Adds a member that was removed, under its old name and addresses, and waits until it serves. */
    public void addAgain(ClusterMember member) {
        var request = MemberAddRequest.newBuilder()
                .addPeerURLs(member.config().peerUrl())
                .build();
        leader().callUntilDone(ClusterGrpc.getMemberAddMethod(), request, "Peer URLs already exists");
        member.relaunch(member.config().with("--initial-cluster-state=existing"));
        member.awaitReady();
        faults.record(Kind.ADD);
    }

    /**
     * Heals all faults. If the test has started a {@link #load}, stops the clients and checks their history. Otherwise
     * it only compares the members' hashes.
     */
    void verify(String testName) {
        heal();
        if (load == null) {
            awaitEqualHashes(members());
            return;
        }
        var verifier = new HistoryVerifier(load);
        System.out.printf("%s: %s; faults: %s%n", testName, verifier.summary(), faults.counts());
        assertEquals(List.of(), verifier.problems(), "-Dfaults.seed=" + SEED);
        members().forEach(verifier::assertStoredBy);
    }

    /** Stops the clients of a test, and adds what happened in it to the {@link TestCounters}. */
    void endTest(boolean passed) {
        if (load != null) {
            load.abandon();
            count(load, passed);
            past = load.past();
        }
        load = null;
        faults.reset();
    }

    private void count(Load finished, boolean passed) {
        TestCounters.addRun(passed, finished.recorder().count());
        if (secure) TestCounters.add("runs with TLS and authentication", 1);
        if (managed != null) TestCounters.add("runs with managed membership", 1);
        finished.extensionCounts().forEach(TestCounters::add);
        faults.counts().forEach((kind, times) -> TestCounters.add(kind.row(), times));
        TestCounters.add(
                "lease expiries checked", finished.leases().overdueRounds.size());
    }

    /** The number of log lines with this text, of all members and all their starts. */
    public long timesLogged(String text) {
        return members().stream()
                .flatMap(member -> LogLines.of(member.logFile()).all().stream())
                .filter(line -> line.contains(text))
                .count();
    }

    void keepLogs(ExtensionContext context) {
        servers.keepLogs(context);
    }

    /** Kills every process, and removes the devices and directories. */
    @Override
    public void close() throws IOException {
        try (resources) {
            healNetwork();
            TestCounters.add("starts from an index checkpoint", timesLogged(ClusterMember.CHECKPOINT_LOADED));
            TestCounters.add("snapshot transfers resumed", timesLogged(ClusterMember.TRANSFER_RESUMED));
        }
    }
}

package io.actd.multijvm.cluster;

import io.actd.multijvm.client.Await;
import io.actd.multijvm.load.HistoryVerifier;
import io.actd.multijvm.load.Load;
import io.actd.multijvm.report.TestCounters;
import io.actd.multijvm.server.Members;
import io.actd.multijvm.server.ServerConfig;
import io.actd.multijvm.server.ServerUnderTest;
import io.actd.testkit.MemberFlags;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiPredicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.AfterTestExecutionCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * The cluster of a fault test, with a method for each fault.
 *
 * <p>After a test that has not failed, this extension heals all links, starts or resumes every member and stops the
 * clients. It then checks that each member serves, that the clients' history violates no guarantee, and that all
 * members have the hash of that history. After a failure it kills every process.
 */
public final class FaultCluster implements AfterTestExecutionCallback, AfterEachCallback, AutoCloseable {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final List<Duration> PAUSES =
            Stream.of(5, 30, 1, 15).map(Duration::ofSeconds).toList();
    /** Concurrent requests at each member, in addition to the clients that wait for each response. */
    private static final int IN_FLIGHT = Integer.getInteger("faults.flight", 8);

    private static final int TRIES = 3;
    private static final int SCALE = Integer.getInteger("faults.scale", 1);
    private static final boolean KEEP_LOGS = Boolean.getBoolean("faults.logs");
    static final long SEED = Long.getLong("faults.seed", 1);

    private ServerUnderTest program = ServerUnderTest.underTest();
    private int diskMebibytes;
    private SmallDiskContent diskContent = SmallDiskContent.LOG_AND_STORE;
    private boolean powerLossDisks;
    private ClusterProcesses.Wiring wiring = ClusterProcesses.Wiring.PROXIES;
    private String fakeClockMember = "";
    private boolean dedicated;
    private @Nullable ClusterProcesses processes;
    private @Nullable Load load;

    /** Connects the members directly, for measurements: no link can be partitioned. */
    public FaultCluster direct() {
        wiring = ClusterProcesses.Wiring.DIRECT;
        return this;
    }

    /** Starts members with the previous build, which {@link ClusterMember#restartAs} can upgrade. */
    public FaultCluster withPreviousBuild() {
        program = ServerUnderTest.PREVIOUS_ACTD;
        program.command(); // skips the test if that build is not available
        return this;
    }

    /** Shares the processes with no other test; for tests that write a lot. */
    public FaultCluster dedicated() {
        dedicated = true;
        return this;
    }

    /** Gives this member a fake wall clock, which makes it slower. */
    public FaultCluster withFakeClock(String member) {
        Assumptions.assumeTrue(FakeTime.isPossible(), "libfaketime is not installed");
        fakeClockMember = member;
        return this;
    }

    /** Skips the test if {@link #losePackets} is not possible here. */
    public FaultCluster withPacketLoss() {
        Assumptions.assumeTrue(PacketLoss.isPossible(), "only root with nftables can lose packets");
        return this;
    }

    /** Gives each member its own network namespace, for {@link #unplug}. */
    public FaultCluster inNetworkNamespaces() {
        Assumptions.assumeTrue(NetworkNamespaces.isPossible(), "only root with iproute2 can have network namespaces");
        wiring = ClusterProcesses.Wiring.NAMESPACES;
        return this;
    }

    /** Gives each member a disk of this size that holds only the given part of its data. */
    public FaultCluster onDisksOf(int mebibytes, SmallDiskContent what) {
        Assumptions.assumeTrue(SmallDisk.isPossible(), "only root can mount small disks");
        diskMebibytes = mebibytes;
        diskContent = what;
        return this;
    }

    /** Gives each member a disk that loses unsynced data in a power failure, for {@link ClusterMember#losePower}. */
    public FaultCluster onPowerLossDisks() {
        Assumptions.assumeTrue(PowerLossDisk.isPossible(), "only root with loop devices can mount power-loss disks");
        powerLossDisks = true;
        return this;
    }

    /** Starts members {@code m1}, {@code m2}… and returns once all serve clients. */
    public FaultCluster start(int size, String... flags) {
        configure(size, flags).awaitReady();
        return this;
    }

    /** Prepares this many directly connected processes with managed membership, and starts none. */
    public ManagedCluster managed(int size, String... flags) {
        Assumptions.assumeTrue(program == ServerUnderTest.ACTD, "only actd manages its membership");
        return new ManagedCluster(direct().dedicated().configure(size, flags), size);
    }

    private ClusterProcesses configure(int size, String... flags) {
        processes = ClusterProcesses.of(new ClusterProcesses.Settings(
                size,
                program,
                diskMebibytes,
                diskContent,
                powerLossDisks,
                wiring,
                fakeClockMember,
                dedicated,
                List.of(flags)));
        return processes;
    }

    private ClusterProcesses processes() {
        if (processes == null) {
            throw new IllegalStateException("not started");
        }
        return processes;
    }

    /** Starts the default clients, and returns once their writes succeed. */
    public Load load() {
        Load started = Load.start(members(), processes().recorder(), SEED);
        load = started;
        if (program != ServerUnderTest.ETCD) {
            started.expiringPuts();
        }
        boolean hasOwnLoad = dedicated || diskMebibytes > 0;
        if (!hasOwnLoad) {
            started.addConcurrentRequests(IN_FLIGHT);
        }
        if (program == ServerUnderTest.ACTD) {
            started.quotaWriters();
        }
        return started.awaitWrites(100);
    }

    /** The number of repetitions in a test: {@code n} × {@code -Dfaults.scale}. */
    public static int times(int n) {
        return n * SCALE;
    }

    /** The length of the pause in this round of a test: first five seconds, in later rounds one to thirty. */
    public static Duration pause(int round) {
        return PAUSES.get(round % PAUSES.size());
    }

    /** The seed of the clients' random requests: {@code -Dfaults.seed}. */
    public static long seed() {
        return SEED;
    }

    /** All members, in the order of their first start. */
    public List<ClusterMember> members() {
        return List.copyOf(processes().members());
    }

    /** The client URLs of the members. */
    public List<URI> endpoints() {
        return members().stream()
                .map(member -> URI.create(member.config().clientUrl()))
                .toList();
    }

    /** The leader, as soon as a majority of members names it. Waits for an election if needed. */
    public ClusterMember leader() {
        return Await.pollSlowly("a leader", TIMEOUT, this::findLeader);
    }

    private Optional<ClusterMember> findLeader() {
        return LeaderTerm.reportedBy(members(), members().size() / 2 + 1).map(LeaderTerm::leader);
    }

    /** The leader and its term, as soon as all members agree. */
    public LeaderTerm leaderTerm() {
        return Await.pollSlowly(
                "one leader for all",
                TIMEOUT,
                () -> LeaderTerm.reportedBy(members(), members().size()));
    }

    /**
     * Whether the leader and its term stay the same while the steps run. Tries several times, because a stalled host
     * also causes elections.
     */
    public boolean staysLeader(ClusterMember leader, Runnable meanwhile) {
        for (int i = 0; i < TRIES; i++) {
            moveLeader(leader);
            LeaderTerm before = leaderTerm();
            meanwhile.run();
            if (before.leader() == leader && leaderTerm().equals(before)) {
                return true;
            }
        }
        return false;
    }

    /** Waits until another member is the leader. */
    public void awaitOtherLeader(ClusterMember than) {
        Await.pollSlowly(
                "another leader than " + than, TIMEOUT, () -> findLeader().filter(leader -> leader != than));
    }

    /** The running members other than the leader. */
    public List<ClusterMember> followers() {
        ClusterMember leader = leader();
        return members().stream()
                .filter(member -> member != leader && member.isAlive() && !member.isPaused())
                .toList();
    }

    /** Partitions these members from the other running members, in both directions. */
    public void partition(ClusterMember... minority) {
        List<String> names = names(minority);
        blockLinks((from, to) -> names.contains(from) != names.contains(to));
    }

    /** The member receives nothing from its peers, but they receive all it sends. */
    public void isolateInbound(ClusterMember member) {
        blockLinks((from, to) -> to.equals(member.name()));
    }

    /** The peers receive nothing from the member, but it receives all they send. */
    public void isolateOutbound(ClusterMember member) {
        blockLinks((from, to) -> from.equals(member.name()));
    }

    /** Each member can send only to the next member, and the last only to the first. */
    public void ring() {
        List<String> names = names(members().toArray(ClusterMember[]::new));
        blockLinks((from, to) -> (names.indexOf(from) + 1) % names.size() != names.indexOf(to));
    }

    private void blockLinks(BiPredicate<String, String> which) {
        var running = members().stream().filter(member -> member.isAlive() && !member.isPaused());
        processes().network().block(running.map(ClusterMember::name).toList(), which);
        Await.until("the partition holds back data", TIMEOUT, processes().network()::isEffective);
        record(FaultCounters.Kind.PARTITION);
    }

    private void record(FaultCounters.Kind kind) {
        processes().faults().record(kind);
    }

    /** Partitions these members and heals the links again, repeatedly. */
    public void flap(int times, Duration each, ClusterMember... minority) {
        for (int i = 0; i < times; i++) {
            partition(minority);
            long until = System.nanoTime() + each.toNanos();
            Await.until("the partition lasts", TIMEOUT, () -> System.nanoTime() >= until);
            heal();
        }
    }

    /** Unplugs the member: all packets from and to it are silently dropped, including those of clients. */
    public void unplug(ClusterMember member) {
        Await.pollSlowly(member + " is there", TIMEOUT, member::status);
        processes().namespaces().pull(member.name());
        Await.pollSlowly(member + " is unreachable", TIMEOUT, () -> Optional.of(member)
                .filter(silent -> silent.status().isEmpty()));
        record(FaultCounters.Kind.PARTITION);
    }

    /** Starts dropping this percentage of packets between members, and returns once some were dropped. */
    public void losePackets(int percent) {
        PacketLoss loss = processes()
                .network()
                .lose(
                        percent,
                        members().stream()
                                .map(member -> member.config().address().advertisedPeerPort())
                                .toList());
        Await.pollSlowly("packets are lost", TIMEOUT, () -> loss.lost() > 0 ? Optional.of(true) : Optional.empty());
        record(FaultCounters.Kind.PACKETS_LOST);
    }

    /** Heals every link, delivers the data held back, reconnects unplugged members, and stops packet loss. */
    public void heal() {
        processes().heal();
    }

    /** Fills the member's small disk so that only this much space is left. */
    public void fillDisk(ClusterMember member, int mebibytesLeft) {
        processes().disk(member).fill(mebibytesLeft);
    }

    /** Undoes {@link #fillDisk}. */
    public void freeDisk(ClusterMember member) {
        processes().disk(member).free();
    }

    /** Waits until every member reports the NOSPACE alarm of this member. */
    public void awaitNoSpaceAlarm(ClusterMember raisedBy) {
        String alarm = "memberID:" + Long.toUnsignedString(raisedBy.id()) + " alarm:NOSPACE";
        for (ClusterMember member : members()) {
            Await.pollSlowly("alarm of " + raisedBy + " at " + member, TIMEOUT, () -> member.status()
                    .filter(status -> status.getErrorsList().contains(alarm)));
        }
        record(FaultCounters.Kind.DISK_FULL);
    }

    /** Disarms the NOSPACE alarm of this member. */
    public void disarm(ClusterMember raisedBy) {
        Await.pollSlowly("alarm of " + raisedBy + " disarmed", TIMEOUT, () -> AdminClient.of(leader())
                .tryDisarm(raisedBy.id()));
    }

    /** Kills all members at once. */
    public void killAll() {
        members().parallelStream().forEach(ClusterMember::kill);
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
        record(FaultCounters.Kind.POWER_LOST_EVERYWHERE);
    }

    /** Starts all members that are down. */
    public void restartAll() {
        List<ClusterMember> down =
                members().stream().filter(member -> !member.isAlive()).toList();
        down.forEach(ClusterMember::launch);
        down.forEach(ClusterMember::awaitReady);
    }

    /** Transfers leadership to this member, and returns once it is the leader. */
    public void moveLeader(ClusterMember to) {
        if (leader() == to) {
            return;
        }
        Await.pollSlowly(to + " leads", TIMEOUT, () -> {
            ClusterMember leader = leader();
            if (leader != to) {
                AdminClient.of(leader).tryMoveLeader(to.id());
            }
            return findLeader().filter(now -> now == to);
        });
        record(FaultCounters.Kind.LEADER_MOVED);
    }

    /** Removes a member from the cluster; does not stop its process. */
    public void remove(ClusterMember member) {
        long id = member.id();
        Await.pollSlowly(
                member + " is removed", TIMEOUT, () -> AdminClient.of(leader()).tryRemove(id));
        record(FaultCounters.Kind.REMOVE);
    }

    /** Adds a member that was removed and wiped, under its old name and addresses, and waits until it serves. */
    public void add(ClusterMember... again) {
        for (ClusterMember member : again) {
            Await.pollSlowly(member + " is added", TIMEOUT, () -> AdminClient.of(leader())
                    .tryAdd(member.config().peerUrl()));
            ClusterProcesses.rejoin(member);
            member.awaitReady();
            record(FaultCounters.Kind.ADD);
        }
    }

    /** Starts another member as a learner, and returns at once. */
    public ClusterMember addLearner(String... launcher) {
        ServerConfig config = processes().configureNext().startedBy(List.of(launcher));
        Await.pollSlowly(
                "a learner is added", TIMEOUT, () -> AdminClient.of(leader()).tryAddLearner(config.peerUrl()));
        return processes().join(config);
    }

    private static List<String> names(ClusterMember... members) {
        return List.of(members).stream().map(ClusterMember::name).toList();
    }

    @Override
    public void afterTestExecution(ExtensionContext context) {
        Load running = load;
        if (running == null) {
            if (processes != null && context.getExecutionException().isEmpty()) {
                Members.awaitEqualHashes(
                        members().stream().map(ClusterMember::process).toList());
            }
            return;
        }
        String testName = context.getRequiredTestClass().getSimpleName();
        Map<FaultCounters.Kind, Integer> faults = processes().faults().take();
        HistoryVerifier verifier = null;
        try {
            if (context.getExecutionException().isEmpty()) {
                verifier = checkHistory(running, testName, faults);
            }
        } finally {
            TestCounters.addRun(verifier != null, running.recorder().count());
            if (processes().isSecure()) TestCounters.add("runs with TLS and authentication", 1);
            if (MemberFlags.isManaged(members().getFirst().config().extraFlags()))
                TestCounters.add("runs with managed membership", 1);
            running.extensionCounts().forEach(TestCounters::add);
            faults.forEach((kind, seen) -> TestCounters.add(kind.row(), seen));
        }
        if (verifier != null) {
            running.recorder().finishTest(verifier.log());
        }
    }

    private HistoryVerifier checkHistory(Load running, String testName, Map<FaultCounters.Kind, Integer> faults) {
        List<String> problems = new ArrayList<>();
        members().forEach(member -> member.unexpectedExit().ifPresent(problems::add));
        heal();
        members().stream().filter(ClusterMember::isPaused).forEach(ClusterMember::resume);
        restartAll();
        HistoryVerifier verifier = HistoryVerifier.verify(running);
        problems.addAll(verifier.problems());
        if (problems.isEmpty()) {
            problems.addAll(wrongHashes(verifier.lastRevision(), verifier.hash()));
        }
        System.out.printf("%s: %s; faults seen: %s%n", testName, verifier.summary(), faults);
        if (!problems.isEmpty()) {
            throw new AssertionError("seed " + SEED + ":\n" + String.join("\n", problems));
        }
        return verifier;
    }

    private List<String> wrongHashes(long revision, int expected) {
        List<String> wrong = new ArrayList<>();
        for (ClusterMember member : members()) {
            int actual = Await.pollSlowly("hash of " + member + " at " + revision, TIMEOUT, () -> {
                var hash = member.hash(revision);
                return hash.isPresent() ? Optional.of(hash.getAsInt()) : Optional.empty();
            });
            if (actual != expected) {
                wrong.add("%s has hash %08x at %d, but what the clients saw has %08x"
                        .formatted(member, actual, revision, expected));
            }
        }
        return wrong;
    }

    @Override
    public void afterEach(ExtensionContext context) {
        if (processes == null) {
            return;
        }
        boolean failed = context.getExecutionException().isPresent();
        if (failed || KEEP_LOGS) {
            processes.keepLogs(context);
        }
        if (failed) {
            close();
        } else {
            processes.release(context);
        }
    }

    /** Kills everything that was started and removes what it left behind. */
    @Override
    public void close() {
        if (load != null) {
            load.abandon();
        }
        processes().close();
    }
}

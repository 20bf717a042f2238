package io.actd.actors.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.typesafe.config.ConfigFactory;
import io.actd.actors.api.MemberEvent;
import io.actd.actors.bootstrap.ClusterInfoService;
import io.actd.actors.member.CorruptionCheckSettings;
import io.actd.actors.member.MemberConfig;
import io.actd.actors.member.MemberConfigBuilder;
import io.actd.actors.member.MemberExtensions;
import io.actd.actors.peer.InMemoryNetwork;
import io.actd.actors.peer.PeerMessage;
import io.actd.actors.peer.pekkocluster.PekkoConfig;
import io.actd.persistence.testkit.PausableClock;
import io.actd.protocol.Feature;
import io.actd.protocol.Outcome;
import io.actd.protocol.ServerVersion;
import io.actd.protocol.api.HashKVResponse;
import io.actd.protocol.api.Member;
import io.actd.raft.Message;
import io.actd.testkit.Ports;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.LongStream;

/**
 * Members in one JVM, each with its own actor system and files, on a network that can be partitioned. After every test
 * the stores of all running members must be equal.
 */
public final class TestCluster implements AutoCloseable {
    public static final Duration ELECTION_TIMEOUT = Duration.ofMillis(500);
    /** More puts than the log on disk keeps for a disconnected peer. */
    static final int MORE_THAN_KEPT = 1300;
    /** For tests that need time to pass, but no election. */
    private static final Duration LONG_ELECTION_TIMEOUT = Duration.ofSeconds(3);

    private static final Duration HEARTBEAT = Duration.ofMillis(50);
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final long CLUSTER_ID = 0xc1;
    private static final String VERSION = ServerVersion.CURRENT.toString();
    /** More revisions than most tests write. */
    private static final long KEPT_REVISIONS = 100_000;

    private static final MemberConfig.Reconfiguration UNCHECKED = new MemberConfig.Reconfiguration(false, 1, false, "");

    final InMemoryNetwork network = new InMemoryNetwork();
    final PausableClock clock = new PausableClock();
    private final Path dir;
    private final MemberConfig.Reconfiguration reconfiguration;
    private final Duration electionTimeout;
    private final Map<Long, TestMember> members = new TreeMap<>();
    private String divergenceReason = "";
    private CorruptionCheckSettings corruptionChecks = CorruptionCheckSettings.NONE;
    private Duration leaseCheckpointInterval = Duration.ofSeconds(2);

    /** By default, a disconnected peer soon needs a snapshot, however large the store is. */
    private int maxWalsForAbsentPeers = 1;

    private TestCluster(Path dir, MemberConfig.Reconfiguration reconfiguration, Duration electionTimeout) {
        this.electionTimeout = electionTimeout;
        this.dir = dir;
        this.reconfiguration = reconfiguration;
    }

    /** Bootstraps three members, without the strict reconfiguration check. */
    static TestCluster ofThree(Path dir) {
        return ofThree(dir, UNCHECKED);
    }

    static TestCluster ofThree(Path dir, MemberConfig.Reconfiguration reconfiguration) {
        return started(ofThreeVersions(dir, reconfiguration, ELECTION_TIMEOUT, VERSION, VERSION, VERSION));
    }

    static TestCluster ofThree(Path dir, Duration electionTimeout) {
        return started(ofThreeVersions(dir, UNCHECKED, electionTimeout, VERSION, VERSION, VERSION));
    }

    /** Bootstraps three members that check for corrupt stores. */
    static TestCluster ofThree(Path dir, CorruptionCheckSettings checks) {
        return ofThree(dir, UNCHECKED, checks, ELECTION_TIMEOUT);
    }

    /** Bootstraps three members with these extensions. Their leader outlasts the pauses of a busy machine. */
    public static TestCluster withExtensions(
            Path dir,
            MemberConfig.Reconfiguration reconfiguration,
            CorruptionCheckSettings checks,
            MemberExtensions extensions) {
        var cluster = new TestCluster(dir, reconfiguration, LONG_ELECTION_TIMEOUT);
        cluster.corruptionChecks = checks;
        cluster.addThree(VERSION, VERSION, VERSION).all().forEach(member -> member.extensions = extensions);
        return started(cluster);
    }

    /**
     * Bootstraps three members, and pauses their {@link #clock}. So no lease expires, no request times out and no
     * election starts.
     */
    static TestCluster withPausedClock(Path dir) {
        var cluster = ofThree(dir);
        cluster.awaitAll("the cluster version", m -> m.api().state().members().allows(Feature.EXTENSIONS));
        await("a leader", () -> {
            cluster.clock.setPaused(true);
            boolean hasLeader = agreed(cluster.up()) != 0;
            cluster.clock.setPaused(hasLeader);
            return hasLeader;
        });
        return cluster;
    }

    private static TestCluster ofThree(
            Path dir,
            MemberConfig.Reconfiguration reconfiguration,
            CorruptionCheckSettings checks,
            Duration electionTimeout) {
        var cluster = new TestCluster(dir, reconfiguration, electionTimeout);
        cluster.corruptionChecks = checks;
        return started(cluster.addThree(VERSION, VERSION, VERSION));
    }

    /** Bootstraps three members whose leader retains this many WAL segments for a peer that is down; 0 for no limit. */
    static TestCluster retainingForAbsentPeers(Path dir, int maxSegments) {
        var cluster = new TestCluster(dir, UNCHECKED, ELECTION_TIMEOUT);
        cluster.maxWalsForAbsentPeers = maxSegments;
        return started(cluster.addThree(VERSION, VERSION, VERSION));
    }

    /** Three members whose keep-alives never propose an entry; none is started. */
    static TestCluster withoutLeaseCheckpoints(Path dir) {
        var cluster = new TestCluster(dir, UNCHECKED, LONG_ELECTION_TIMEOUT);
        cluster.leaseCheckpointInterval = Duration.ZERO;
        return cluster.addThree(VERSION, VERSION, VERSION);
    }

    /** Bootstraps three members that use TCP, with this capacity in the Pipeline to each peer. */
    static TestCluster ofThreeOverSockets(Path dir, int queueMessages) {
        return started(overSockets(dir, queueMessages));
    }

    /** As {@link #ofThreeOverSockets}, but none is started. */
    static TestCluster overSockets(Path dir, int queueMessages) {
        var cluster = new TestCluster(dir, UNCHECKED, ELECTION_TIMEOUT);
        var initialMembers = LongStream.rangeClosed(1, 3)
                .mapToObj(id -> initialMember(id, "http://127.0.0.1:" + Ports.free()))
                .toList();
        var queues = "actd.peer.pipeline-queue-size = " + queueMessages;
        for (var self : initialMembers) {
            var system = ConfigFactory.parseString(queues)
                    .withFallback(PekkoConfig.withoutCluster())
                    .withFallback(ConfigFactory.load());
            var config = cluster.config(self, MemberConfig.Start.BOOTSTRAP, initialMembers, VERSION);
            cluster.members.put(self.getID(), new TestMember(config, system, cluster.clock));
        }
        return cluster;
    }

    private static TestCluster started(TestCluster cluster) {
        cluster.members.values().forEach(TestMember::start);
        cluster.members.values().forEach(TestMember::api);
        return cluster;
    }

    /** Members 1, 2 and 3 of these versions; none is started. */
    static TestCluster ofVersions(Path dir, String one, String two, String three) {
        return ofThreeVersions(dir, UNCHECKED, ELECTION_TIMEOUT, one, two, three);
    }

    private static TestCluster ofThreeVersions(
            Path dir, MemberConfig.Reconfiguration reconfiguration, Duration electionTimeout, String... versions) {
        return new TestCluster(dir, reconfiguration, electionTimeout).addThree(versions);
    }

    private TestCluster addThree(String... versions) {
        var initialMembers = List.of(initialMember(1), initialMember(2), initialMember(3));
        for (int i = 0; i < versions.length; i++) {
            add(initialMembers.get(i), MemberConfig.Start.BOOTSTRAP, initialMembers, versions[i]);
        }
        return this;
    }

    /** Starts a stopped member again, with another version. */
    TestMember startAs(long id, String version) {
        var all = List.copyOf(leader().api().state().members().all());
        var changed = add(initialMember(id), MemberConfig.Start.BOOTSTRAP, all, version);
        changed.start();
        return changed;
    }

    private static Member initialMember(long id) {
        return initialMember(id, urlOf(id));
    }

    private static Member initialMember(long id, String url) {
        return Member.newBuilder().setID(id).setName("m" + id).addPeerURLs(url).build();
    }

    public static String urlOf(long id) {
        return "http://127.0.0.1:" + (23800 + id);
    }

    /** Starts a member that the cluster has added. It first registers its disk, like a process that finds no WAL. */
    TestMember join(long id) {
        var known = new ArrayList<>(up().getFirst().api().state().members().all());
        var joining = add(initialMember(id), MemberConfig.Start.JOIN, known, VERSION);
        long disk = joining.disk();
        await("its disk is known", () -> {
            var asked = up().stream()
                    .map(TestMember::api)
                    .filter(api -> api.state().members().find(id) != null)
                    .findFirst()
                    .orElseThrow();
            boolean awaited = asked.state().members().disks().getOrDefault(id, disk) == 0;
            if (awaited) ClusterInfoService.registerDisk(asked, id, disk);
            return !awaited;
        });
        joining.start();
        return joining;
    }

    private TestMember add(Member self, MemberConfig.Start start, List<Member> initial, String version) {
        var member = new TestMember(config(self, start, initial, version), network, clock);
        members.put(member.id, member);
        return member;
    }

    private MemberConfig config(Member self, MemberConfig.Start start, List<Member> initial, String version) {
        var home = dir.resolve("m" + self.getID());
        return new MemberConfigBuilder(
                        self.toBuilder()
                                .addClientURLs("http://127.0.0.1:" + (23700 + self.getID()))
                                .build(),
                        CLUSTER_ID,
                        home)
                .start(start)
                .initialMembers(initial)
                .maxWalsForAbsentPeers(maxWalsForAbsentPeers)
                .heartbeat(HEARTBEAT)
                .electionTimeout(electionTimeout)
                .snapshotCount(1000)
                .catchupEntries(500)
                .quotaBytes(0)
                .diskReserveBytes(256 << 20)
                .leaseCheckpointInterval(leaseCheckpointInterval)
                .autoCompaction(new MemberConfig.AutoCompaction.Revisions(KEPT_REVISIONS))
                .reconfiguration(reconfiguration)
                .serverVersion(version)
                .corruptionChecks(corruptionChecks)
                .build();
    }

    TestMember member(long id) {
        return Objects.requireNonNull(members.get(id));
    }

    List<TestMember> all() {
        return List.copyOf(members.values());
    }

    List<TestMember> up() {
        return members.values().stream().filter(TestMember::isUp).toList();
    }

    /** The leader, once all running members that can hear it agree. */
    public TestMember leader() {
        return leaderAmong(up());
    }

    TestMember leaderAmong(List<TestMember> some) {
        await("one leader among " + some, () -> agreed(some) != 0);
        return member(agreed(some));
    }

    private static long agreed(List<TestMember> some) {
        var leaders = some.stream().map(m -> m.api().status().leader()).collect(Collectors.toSet());
        if (leaders.size() != 1) return 0;
        long leader = leaders.iterator().next();
        return some.stream().anyMatch(m -> m.id == leader && m.api().status().isLeader()) ? leader : 0;
    }

    List<TestMember> followers() {
        var leader = leader();
        return up().stream().filter(m -> m != leader).toList();
    }

    public TestMember follower() {
        return followers().getFirst();
    }

    /** All members except this one. */
    List<TestMember> without(TestMember one) {
        return up().stream().filter(m -> m != one).toList();
    }

    /** The heartbeats in one election timeout. */
    long electionTicks() {
        return electionTimeout.dividedBy(HEARTBEAT);
    }

    void isolate(TestMember one) {
        network.isolate(one.id);
    }

    /** Disconnects the peer for more than two quorum checks, after which it counts as down. */
    void disconnect(TestMember peer) {
        var heartbeats = new AtomicInteger();
        network.drop(message -> {
            boolean dropped = message.from() == peer.id || message.to() == peer.id;
            if (dropped && isHeartbeat(message)) heartbeats.incrementAndGet();
            return dropped;
        });
        await("disconnected", () -> heartbeats.get() > 2 * electionTicks() + 5);
    }

    private static boolean isHeartbeat(PeerMessage message) {
        return message instanceof PeerMessage.Raft(Message.Heartbeat heartbeat);
    }

    /** Sends a write through a follower, which receives it only as part of a snapshot. Returns its pending response. */
    public CompletableFuture<Outcome> writeIntoSnapshot(Function<TestMember, CompletableFuture<Outcome>> write) {
        var leader = leader();
        var follower = follower();
        disconnect(follower);
        network.drop(message -> message.from() == follower.id
                ? !(message instanceof PeerMessage.Raft(Message.ForwardedProposal proposal))
                : message.to() == follower.id && !isHeartbeat(message));
        await("a leader", () -> follower.api().status().hasLeader());
        long revision = leader.api().state().store().revision();
        var response = write.apply(follower);
        await("applied", () -> leader.api().state().store().revision() > revision);
        leader.write(MORE_THAN_KEPT);
        leader.awaitShortLog();
        network.heal();
        follower.awaitEvents(1, MemberEvent.SnapshotInstalled.class);
        return response;
    }

    public static void await(String what, BooleanSupplier condition) {
        long deadline = System.nanoTime() + TIMEOUT.toNanos();
        while (!condition.getAsBoolean()) {
            if (System.nanoTime() - deadline > 0) throw new AssertionError("not yet: " + what);
            LockSupport.parkNanos(2_000_000);
        }
    }

    public void awaitAll(String what, Predicate<TestMember> condition) {
        await(what, () -> up().stream().allMatch(condition));
    }

    /** Waits until all running members have applied the same entries, and checks that their stores are equal. */
    public void assertAllEqual() {
        Set<StoreState> states = new HashSet<>();
        await("everything applied", () -> {
            long index = leader().api().status().commitIndex();
            states.clear();
            if (!haveAllApplied(index)) return false;
            up().forEach(member -> states.add(StoreState.by(member)));
            return haveAllApplied(index); // and no more was applied meanwhile
        });
        assertEquals(1, states.size(), states::toString);
    }

    private boolean haveAllApplied(long index) {
        return up().stream().allMatch(m -> m.api().state().appliedIndex() == index);
    }

    private record StoreState(HashKVResponse hash, List<Member> members) {
        static StoreState by(TestMember member) {
            return new StoreState(
                    member.hash().toBuilder().clearHeader().build(),
                    member.api().state().members().all());
        }
    }

    private static String describe(TestMember member) {
        var api = member.api();
        return "member %d: %s, applied %d, knows the members %s"
                .formatted(
                        member.id,
                        api.status(),
                        api.state().appliedIndex(),
                        api.state().members().all().stream().map(Member::getID).toList());
    }

    /** For a test that leaves the stores of running members unequal. */
    void allowDivergence(String because) {
        divergenceReason = because;
    }

    /** Heals the network. Then the stores of all running members must become equal. */
    @Override
    public void close() {
        try {
            clock.setPaused(false);
            network.heal();
            if (divergenceReason.isEmpty()) assertAllEqual();
        } catch (AssertionError e) {
            throw new AssertionError(up().stream().map(TestCluster::describe).collect(Collectors.joining("; ")), e);
        } finally {
            members.values().forEach(TestMember::kill);
        }
    }
}

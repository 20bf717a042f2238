package io.actd.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.actd.actors.api.Problem;
import io.actd.actors.member.StorageSettings;
import io.actd.protocol.PutMetadata;
import io.actd.protocol.api.LeaseGrantRequest;
import io.actd.protocol.api.LeaseKeepAliveRequest;
import io.actd.protocol.api.LeaseKeepAliveResponse;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RangeResponse;
import io.actd.simulation.cluster.Host;
import io.actd.simulation.cluster.Host.ExitCause;
import io.actd.simulation.cluster.NetworkFaults;
import io.actd.simulation.cluster.RpcRequest;
import io.actd.simulation.cluster.SimulatedNetwork.Link;
import io.actd.testkit.TestSize;
import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Checks in virtual time how long the clients of healthy members wait, and how often the leader changes, if members die
 * or are slow (ADR 26). The election timeout is one second. Each election takes one term, unless the vote is split.
 *
 * <p>The small size tries every kind of slowness on the leader, and a sample of them in the other situations.
 */
@Tag("slow")
class PartialFailuresTest {
    private static final long SEED = Long.getLong("simulation.seed", 1);
    private static final long MILLI = 1_000_000;
    private static final long MEGABIT_BYTES = 125_000;

    /** No call takes longer in a healthy cluster. */
    private static final long USUAL_MILLIS = 20;

    private static final ByteString KEY = ByteString.copyFromUtf8("key");
    private static final PutRequest PUT = PutRequest.newBuilder().setKey(KEY).build();
    private static final RangeRequest GET =
            RangeRequest.newBuilder().setKey(KEY).build();

    enum Slowness {
        CPU(5),
        WAL(5),
        APPLY_HANGS(5),
        FLUSH_HANGS(7),
        LINKS(10);

        final int handoverSeconds;

        Slowness(int handoverSeconds) {
            this.handoverSeconds = handoverSeconds;
        }
    }

    /** A follower whose applier hangs refuses calls. */
    private static final Set<Slowness> STILL_SERVING = EnumSet.complementOf(EnumSet.of(Slowness.APPLY_HANGS));

    private OperatedCluster cluster;
    private long firstTerm;

    @AfterEach
    void stop() {
        cluster.close();
    }

    @ParameterizedTest
    @CsvSource({"3, KILLED, 100", "5, KILLED, 100", "3, POWER_LOST, 1200", "5, POWER_LOST, 1200"})
    void leaderDies_oneElectionFollows(int voters, ExitCause cause, long limitMillis) {
        start(voters);
        var leader = cluster.leader();
        var clients = clientsOf(cluster.followers());
        leader.stop(cause);
        if (cause == ExitCause.POWER_LOST) {
            assertFalse(cluster.runUntil(0.7, cluster::hasLeader), "silence gets the election timeout");
        }
        clients.assertWaitAtMost(limitMillis, 3);
        assertEquals(0, clients.refusals);
        assertEquals(1, elections());
    }

    @ParameterizedTest
    @ValueSource(ints = {3, 5})
    void leaderDiesWhileItReplicates_voteIsNotSplit(int voters) {
        start(voters);
        for (int kills = 1; kills <= TestSize.of(voters - 1, 8); kills++) {
            var leader = cluster.leader();
            var lagging = new Link(
                    leader.address(),
                    cluster.followers().get(kills % (voters - 1)).address());
            cluster.network.disconnect(lagging);
            cluster.callOnce(leader, RpcRequest.of(PUT));
            cluster.network.reconnect(lagging);
            leader.stop(ExitCause.KILLED);
            assertTrue(cluster.runUntil(voters == 3 ? 0.1 : 0.3, cluster::hasLeader), "kill " + kills);
            leader.start();
            cluster.awaitAllReady();
            cluster.runFor(1); // until it has measured that it is well
            assertEquals(kills, elections());
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"KILLED", "POWER_LOST"})
    void followerDies_nobodyWaits(ExitCause cause) {
        start(3);
        var follower = cluster.followers().getFirst();
        var clients = clientsOf(allBut(List.of(follower)));
        follower.stop(cause);
        clients.assertWaitAtMost(USUAL_MILLIS, 4);
        assertEquals(0, elections());
    }

    @Test
    void leaderAndFirstCandidateDie_nextCandidateWins() {
        start(5);
        var dead = List.of(
                cluster.leader(),
                cluster.followers().stream()
                        .max(Comparator.comparingLong(Host::memberId))
                        .orElseThrow());
        var clients = clientsOf(allBut(dead));
        dead.forEach(host -> host.stop(ExitCause.KILLED));
        clients.assertWaitAtMost(400, 3);
        assertEquals(1, elections());
    }

    @Test
    void leaderDiesWhileTheFirstCandidateHangs_healthyVoterWins() {
        start(3);
        var leader = cluster.leader();
        var hanging = Collections.max(cluster.followers(), Comparator.comparingLong(Host::memberId));
        var clients = clientsOf(allBut(List.of(leader, hanging)));
        inject(Slowness.APPLY_HANGS, hanging);
        cluster.runFor(3);
        leader.stop(ExitCause.KILLED);
        clients.assertWaitAtMost(400, 8);
        assertFalse(hanging.isLeader());
        assertEquals(1, elections());
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void memberIsCutOff_itsClientsMoveWithinTwoElectionTimeouts(boolean leads) {
        start(3);
        var ill = leads ? cluster.leader() : cluster.followers().getFirst();
        cluster.call(LeaseGrantRequest.newBuilder().setID(7).setTTL(4).build());
        var keepAlive = LeaseKeepAliveRequest.newBuilder().setID(7).build();
        var readers = new TimedClients(cluster, cluster.hosts, GET, keepAlive);
        var localReader = new TimedClients(
                cluster, List.of(ill), GET.toBuilder().setSerializable(true).build());
        cluster.runFor(3);

        for (var other : allBut(List.of(ill))) {
            cluster.network.disconnect(new Link(ill.address(), other.address()));
            cluster.network.disconnect(new Link(other.address(), ill.address()));
        }
        cluster.runFor(0.4); // an earlier write is sent to the peers, and cannot be refused
        var writers = new TimedClients(cluster, cluster.hosts, PUT);

        readers.assertWaitAtMost(2_000, 1.6);
        writers.assertWaitAtMost(USUAL_MILLIS, 8);
        localReader.assertWaitAtMost(USUAL_MILLIS, 1);
        assertEquals(0, localReader.refusals);
        var renewed = cluster.callOnce(cluster.leader(), RpcRequest.of(keepAlive));
        assertEquals(4, ((LeaseKeepAliveResponse) renewed).getTTL());
    }

    static Set<Slowness> slownessOfServingFollower() {
        return TestSize.of(EnumSet.of(Slowness.CPU), STILL_SERVING);
    }

    @ParameterizedTest
    @MethodSource("slownessOfServingFollower")
    void slowFollower_servesItsOwnClients(Slowness slowness) {
        start(3);
        var slow = cluster.followers().subList(0, 1);
        var clients = clientsOf(slow);

        inject(slowness, slow);

        clients.assertWaitAtMost(3_000, 20);
        assertEquals(0, clients.refusals);
    }

    @Test
    void followerReceivesButCannotSend_itsClientsMove() {
        start(3);
        var ill = cluster.followers().subList(0, 1);
        var readers = new TimedClients(cluster, ill, GET);
        cluster.runFor(3);

        for (var other : allBut(ill)) {
            cluster.network.disconnect(new Link(ill.getFirst().address(), other.address()));
        }
        cluster.runFor(1); // an earlier write is sent to the leader, and cannot be refused
        var writers = new TimedClients(cluster, ill, PUT);

        readers.assertWaitAtMost(4_000, 3);
        writers.assertWaitAtMost(USUAL_MILLIS, 8);
    }

    @Test
    void leadersWalHangs_itsClientsMoveAfterTheHandover() {
        start(3);
        var ill = cluster.leader();
        clientsOf(cluster.followers());
        Objects.requireNonNull(ill.process()).hang("wal-writer");
        cluster.await("it hands over", 8, () -> !ill.isLeader());

        new TimedClients(cluster, List.of(ill), PUT, GET).assertWaitAtMost(3_000, 10);
    }

    @Test
    void applierHangs_readsAndLaterWritesMove() {
        start(3);
        var ill = cluster.followers().subList(0, 1);
        var readers = new TimedClients(cluster, ill, GET);
        clientsOf(allBut(ill));

        inject(Slowness.APPLY_HANGS, ill);

        readers.assertWaitAtMost(3_000, 4);
        clientsOf(ill).assertWaitAtMost(USUAL_MILLIS, 8);
    }

    @Test
    void connectionsAreResetAndOneFollowerIsRefused_leaderStays() {
        start(3);
        var clients = clientsOf(cluster.hosts);
        for (var refused : cluster.followers()) {
            for (var follower : cluster.followers()) {
                cluster.network.reset(follower.memberId(), cluster.leader().memberId(), follower == refused);
            }
            clients.assertWaitAtMost(250, 2);
        }
        assertEquals(0, elections());
    }

    @ParameterizedTest
    @EnumSource
    void slowLeader_handsOverOnce(Slowness slowness) {
        start(3);
        assertOneHandover(slowness, List.of(cluster.leader()));
    }

    static Set<Slowness> slownessOfLeaderAndFollower() {
        return TestSize.of(EnumSet.of(Slowness.WAL), EnumSet.allOf(Slowness.class));
    }

    @ParameterizedTest
    @MethodSource("slownessOfLeaderAndFollower")
    void slowLeaderAndFollower_healthyVoterTakesOver(Slowness slowness) {
        start(5);
        assertOneHandover(
                slowness, List.of(cluster.leader(), cluster.followers().getFirst()));
    }

    private void assertOneHandover(Slowness slowness, List<Host> slow) {
        var clients = clientsOf(allBut(slow));
        inject(slowness, slow);
        clients.assertWaitAtMost(1_500, slowness.handoverSeconds);
        assertFalse(slow.contains(cluster.leader()), "a slow member leads");
        clients.assertWaitAtMost(USUAL_MILLIS, 7);
        assertEquals(1, elections());
    }

    static Set<Slowness> slownessOfOneFollower() {
        return TestSize.of(EnumSet.of(Slowness.APPLY_HANGS, Slowness.LINKS), EnumSet.allOf(Slowness.class));
    }

    @ParameterizedTest
    @MethodSource("slownessOfOneFollower")
    void slowFollower_nobodyElseWaits(Slowness slowness) {
        start(3);
        var slow = cluster.followers().subList(0, 1);
        var clients = clientsOf(allBut(slow));
        inject(slowness, slow);
        clients.assertWaitAtMost(USUAL_MILLIS, 9);
        assertEquals(0, elections());
    }

    static Set<Slowness> slownessOfMajority() {
        return TestSize.of(EnumSet.of(Slowness.WAL), STILL_SERVING);
    }

    @ParameterizedTest
    @MethodSource("slownessOfMajority")
    void slowMajorityOfFollowers_nothingMoves(Slowness slowness) {
        start(3);
        assertNothingMoves(slowness, cluster.followers(), 15);
    }

    static Set<Slowness> slownessOfAllMembers() {
        return TestSize.of(EnumSet.of(Slowness.CPU, Slowness.FLUSH_HANGS), EnumSet.allOf(Slowness.class));
    }

    @ParameterizedTest
    @MethodSource("slownessOfAllMembers")
    void allMembersSlow_nothingMoves(Slowness slowness) {
        start(3);
        assertNothingMoves(slowness, cluster.hosts, slowness == Slowness.CPU ? 200 : 20);
    }

    @ParameterizedTest
    @EnumSource(names = {"CPU", "APPLY_HANGS"})
    void flagIsOff_nothingMoves(Slowness slowness) {
        start(3, false, "");
        assertNothingMoves(slowness, List.of(cluster.leader()), 12);
    }

    private void assertNothingMoves(Slowness slowness, List<Host> slow, int seconds) {
        clientsOf(cluster.followers().subList(0, 1));
        inject(slowness, slow);
        assertFalse(
                cluster.runUntil(seconds, () -> cluster.hosts.stream().anyMatch(host -> degradation(host) != null)),
                "a member is not ready");
        assertEquals(0, elections());
    }

    @Test
    void storeHangs_memberReportsItUntilItRecovers() {
        start(3);
        var leader = cluster.leader();
        clientsOf(cluster.followers());
        var heal = inject(Slowness.FLUSH_HANGS, List.of(leader));
        cluster.await("the member is not live", 12, () -> Objects.requireNonNull(leader.api())
                .serviceStatus()
                .fitness()
                .has(Problem.HUNG));
        heal.run();
        cluster.await("its clients may return", 8, () -> degradation(leader) == null);
    }

    @ParameterizedTest
    @CsvSource({
        "APPLY_HANGS, false, false",
        "APPLY_HANGS, false, true",
        "APPLY_HANGS, true, false",
        "APPLY_HANGS, true, true",
        "FLUSH_HANGS, true, false"
    })
    void leadersStoreHangs_renewedLeaseSurvives(Slowness slowness, boolean implicit, boolean renewedOnLeader) {
        start(3);
        var follower = cluster.followers().getFirst();
        clientsOf(List.of(follower));
        var put = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("leased"));
        var get = RpcRequest.of(RangeRequest.newBuilder().setKey(put.getKey()).build());
        if (implicit) {
            cluster.callOnce(follower, RpcRequest.of(put.build()).with(new PutMetadata("2", null)));
        } else {
            cluster.call(LeaseGrantRequest.newBuilder().setID(7).setTTL(2).build());
            cluster.call(put.setLease(7).build());
        }
        long lease = ((RangeResponse) cluster.callOnce(follower, get)).getKvs(0).getLease();
        var holder = new TimedClients(
                cluster,
                List.of(renewedOnLeader ? cluster.leader() : follower),
                LeaseKeepAliveRequest.newBuilder().setID(lease).build());
        inject(slowness, List.of(cluster.leader()));
        holder.assertWaitAtMost(implicit ? 5_000 : 600, 12);
        assertEquals(1, ((RangeResponse) cluster.callOnce(follower, get)).getCount(), "the key exists");
        assertEquals(1, elections());
    }

    @Test
    void manySlowLeadersInARow_eachHandsOverAfterFiveElectionTimeouts() {
        start(3);
        for (int i = 0; i < 8; i++) {
            var leader = cluster.leader();
            var heal = inject(Slowness.CPU, List.of(leader));
            if (i > 0) assertFalse(cluster.runUntil(4.3, () -> !leader.isLeader()), "it leads for a while");
            cluster.await("it hands over", 8, () -> !leader.isLeader());
            heal.run();
        }
        assertEquals(8, elections());
    }

    static Set<Slowness> slownessOfPreferredZone() {
        return TestSize.of(EnumSet.of(Slowness.APPLY_HANGS), EnumSet.allOf(Slowness.class));
    }

    @ParameterizedTest
    @MethodSource("slownessOfPreferredZone")
    void preferredZoneIsSlow_leadershipReturnsOnlyAfterItRecovers(Slowness slowness) {
        start(3, true, "preferred");
        var preferred = cluster.hosts.getFirst();
        cluster.await("the preferred zone leads", 60, preferred::isLeader);
        firstTerm = cluster.term();
        clientsOf(cluster.followers().subList(0, 1));
        var heal = inject(slowness, List.of(preferred));
        cluster.runFor(slowness == Slowness.CPU ? 60 : 30);
        assertEquals(1, elections());
        heal.run();
        cluster.await("the preferred zone leads again", 60, preferred::isLeader);
        assertEquals(2, elections());
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void largePutOverFiveMegabits_succeedsInTheSameTerm(boolean onLeader) {
        start(3);
        int bytes = 1_200_000;
        var links = cluster.network.addFaults(NetworkFaults.bandwidth(5 * MEGABIT_BYTES), link -> true);
        cluster.callOnce(onLeader ? cluster.leader() : cluster.followers().getFirst(), putOf(bytes));
        cluster.runFor(5);
        assertEquals(0, elections());
        assertEquals(onLeader ? 2 : 3, (double) links.bytes() / bytes, 0.1, "copies sent");
    }

    @Test
    void learnerBehindOneMegabit_getsEachByteOnce() {
        cluster = new OperatedCluster(SEED, true, 4);
        cluster.hosts.forEach(host -> host.setSnapshotChunkBytes(StorageSettings.DEFAULT.snapshotChunkBytes()));
        var learner = cluster.hosts.getLast();
        var voters = allBut(List.of(learner));
        voters.forEach(Host::start);
        cluster.await("the voters are ready", 60, () -> voters.stream().allMatch(Host::isReady));
        for (int i = 0; i < 30; i++) cluster.callOnce(cluster.leader(), putOf(100_000));
        firstTerm = cluster.term();
        var links = cluster.network.addFaults(
                NetworkFaults.bandwidth(MEGABIT_BYTES), link -> link.to() == learner.address());
        learner.start();
        cluster.await("the learner has the data", 32, () -> OperatedCluster.hasKey(learner));
        assertEquals(1.1, links.bytes() / 3e6, 0.1, "copies sent");
        assertEquals(0, elections());
    }

    private void start(int voters) {
        start(voters, true, "");
    }

    private void start(int voters, boolean avoidsSlowMembers, String leaderZone) {
        cluster = new OperatedCluster(
                SEED,
                !leaderZone.isEmpty(),
                voters,
                voters,
                Duration.ZERO,
                Duration.ofSeconds(1),
                avoidsSlowMembers,
                leaderZone);
        cluster.start();
        firstTerm = cluster.term();
    }

    /** Starts a writer and a reader on each host, and lets the members measure their usual delays. */
    private TimedClients clientsOf(List<Host> hosts) {
        var clients = new TimedClients(cluster, hosts, PUT, GET);
        cluster.runFor(3);
        return clients;
    }

    /** Returns the action that heals the hosts. */
    private Runnable inject(Slowness slowness, List<Host> hosts) {
        var heal = hosts.stream().map(host -> inject(slowness, host)).toList();
        return () -> heal.forEach(Runnable::run);
    }

    private Runnable inject(Slowness slowness, Host host) {
        var process = Objects.requireNonNull(host.process());
        return switch (slowness) {
            case CPU -> process.throttle(300 * MILLI);
            case WAL -> host.disk().slowWalBy(200 * MILLI);
            case APPLY_HANGS -> process.hang("applier");
            case FLUSH_HANGS -> process.hang("store-flusher");
            case LINKS -> {
                var window = cluster.network.addFaults(
                        new NetworkFaults(200 * MILLI, 0, 0, 0),
                        link -> link.from() == host.address() || link.to() == host.address());
                yield () -> cluster.network.removeFaults(window);
            }
        };
    }

    private RpcRequest putOf(int bytes) {
        var value = new byte[bytes];
        cluster.random.nextBytes(value);
        return RpcRequest.of(
                PUT.toBuilder().setValue(ByteString.copyFrom(value)).build());
    }

    private List<Host> allBut(List<Host> excluded) {
        return cluster.hosts.stream().filter(host -> !excluded.contains(host)).toList();
    }

    private long elections() {
        return cluster.term() - firstTerm;
    }

    private static @Nullable Problem degradation(Host host) {
        return Objects.requireNonNull(host.api()).serviceStatus().fitness().whyNotReady();
    }
}

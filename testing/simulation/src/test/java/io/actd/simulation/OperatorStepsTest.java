package io.actd.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.collect.Lists;
import com.google.protobuf.ByteString;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.extension.MemberDrainRequest;
import io.actd.protocol.extension.MembershipSetRequest;
import io.actd.protocol.extension.MembershipSettings;
import io.actd.simulation.cluster.Addresses;
import io.actd.simulation.cluster.Host;
import io.actd.simulation.cluster.Host.ExitCause;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * No ordinary step of an operator loses a cluster (ADR 22). {@code -Dsimulation.seeds=N} runs more seeds, and
 * {@code -Dsimulation.first=N -Dsimulation.seeds=1 -Dsimulation.trace=true} replays one.
 */
@Tag("slow")
class OperatorStepsTest {
    private static final int FIRST = Integer.getInteger("simulation.first", 1);
    private static final int SEEDS = Integer.getInteger("simulation.seeds", 2);

    /** Covers a start, the search for the peers, and an election with split votes. */
    private static final int ELECTION_SECONDS = 15;

    private static IntStream seeds() {
        return IntStream.range(FIRST, FIRST + SEEDS);
    }

    /** Odd seeds have managed membership and a replica. */
    private static OperatedCluster eitherMode(int seed) {
        return new OperatedCluster(seed, seed % 2 == 1, seed % 2 == 1 ? 4 : 3);
    }

    /**
     * The rule: if a majority of the voters run with their data, and can reach each other by any configured or
     * discovered address, they elect a leader. In each round, some hosts restart at other addresses, with wrong
     * advertised URLs and with outdated flags.
     */
    @ParameterizedTest
    @MethodSource("seeds")
    void majorityOfVotersCanReachEachOther_electsALeader(int seed) {
        try (var cluster = eitherMode(seed)) {
            cluster.start();
            var voters = cluster.voters();
            int checked = 0;
            for (int round = 0; round < 8 || checked < 3; round++) {
                restartAtRandomAddresses(cluster);
                cluster.await("the members open their files", 5, () -> cluster.hosts.stream()
                        .allMatch(host -> !host.isRunning() || host.openedApi() != null));
                if (!hasConnectedMajority(voters)) continue;
                checked++;
                cluster.await("MAJORITY_ELECTS_LEADER", ELECTION_SECONDS, cluster::hasLeader);
                cluster.runUntil(cluster.random.nextDouble(4), () -> false);
            }
            for (var host : cluster.hosts) {
                restart(
                        host,
                        host.addresses().movedTo(host.addresses().listen()).discovering(null));
            }
            cluster.awaitAllReady();
            assertTrue(cluster.hosts.stream().allMatch(OperatedCluster::hasKey));
            if (seed % 2 == 1) awaitUrlsRecorded(cluster);
        }
    }

    private static void restartAtRandomAddresses(OperatedCluster cluster) {
        var random = cluster.random;
        var stopped = cluster.hosts.stream()
                .filter(host -> !host.isRunning() || random.nextInt(3) > 0)
                .toList();
        stopped.forEach(host -> host.stop(ExitCause.KILLED));
        var all = IntStream.rangeClosed(1, 7)
                .mapToObj(i -> "http://10.0.0." + i + ":2380")
                .toList();
        var free = new ArrayList<>(all);
        cluster.hosts.stream()
                .filter(Host::isRunning)
                .forEach(host -> free.remove(host.addresses().listen()));
        Collections.shuffle(free, random);
        for (var host : stopped) {
            var url = free.removeLast();
            var discovery = all.stream().filter(any -> random.nextInt(3) == 0).toList();
            host.setAddresses(new Addresses(url, random.nextInt(4) == 0 ? Addresses.UNRESOLVABLE : url, discovery));
            if (random.nextInt(4) > 0) host.start();
        }
    }

    /** Two of the three voters are a majority. */
    private static boolean hasConnectedMajority(List<Host> voters) {
        var running = voters.stream().filter(Host::isRunning).toList();
        return running.stream()
                .anyMatch(one -> running.stream().anyMatch(other -> one != other && knowsAddress(one, other)));
    }

    private static boolean knowsAddress(Host one, Host other) {
        var url = other.addresses().listen();
        var discovery = one.addresses().discovery();
        return discovery == null
                || discovery.contains(url)
                || OperatedCluster.recordedUrls(one).containsValue(List.of(url));
    }

    private static void restart(Host host, Addresses addresses) {
        host.stop(ExitCause.KILLED);
        host.setAddresses(addresses);
        host.start();
    }

    private static void awaitUrlsRecorded(OperatedCluster cluster) {
        var advertised = cluster.hosts.stream()
                .collect(Collectors.toMap(
                        Host::memberId, host -> List.of(host.addresses().advertised())));
        cluster.await("all peer URLs are recorded", 30, () -> cluster.hosts.stream()
                .allMatch(host -> OperatedCluster.recordedUrls(host).equals(advertised)));
    }

    /** The flags keep naming the former addresses, so the last step would leave no member that knows another. */
    @ParameterizedTest
    @MethodSource("seeds")
    void rolloutToUrlsThatLeadNowhere_stopsAtItsFirstStep(int seed) {
        try (var cluster = eitherMode(seed)) {
            var former = cluster.hosts.stream()
                    .map(host -> host.addresses().listen())
                    .toList();
            cluster.hosts.forEach(host -> host.setAddresses(host.addresses().discovering(former)));
            cluster.start();
            var first = cluster.hosts.getFirst();
            var before = first.addresses();
            restart(first, new Addresses("http://10.0.1.1:2380", Addresses.UNRESOLVABLE, former));
            assertFalse(cluster.runUntil(30, first::isReady));
            assertTrue(OperatedCluster.hasKey(first), "it serves over the connections that it has dialed");
            restart(first, before);
            cluster.awaitAllReady();
        }
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void eachDiskIsWipedAsSoonAsTheLastMemberIsReady_theQuorumHolds(int seed) {
        for (var mode : List.of("manual", "managed", "paused")) {
            try (var cluster = new OperatedCluster(seed, !mode.equals("manual"), 3)) {
                cluster.start();
                if (mode.equals("paused")) {
                    cluster.call(MembershipSetRequest.newBuilder()
                            .setSettings(MembershipSettings.newBuilder().setPaused(true))
                            .build());
                }
                for (var host : cluster.hosts) {
                    host.loseDisk(ExitCause.KILLED);
                    host.start();
                    cluster.await(host.name() + " is ready again (" + mode + ")", 60, host::isReady);
                }
                assertEquals(cluster.hosts, cluster.voters());
                assertTrue(cluster.hosts.stream().allMatch(OperatedCluster::hasKey));
            }
        }
    }

    /**
     * Discovery names only the initial members. The survivor has moved, and in odd seeds it starts after they have
     * bootstrapped.
     */
    @ParameterizedTest
    @MethodSource("seeds")
    void recoveryOnAReplicaThatIsNotDiscovered_theEmptyMembersJoinIt(int seed) {
        try (var cluster = new OperatedCluster(seed, true, 4)) {
            var initial = cluster.hosts.subList(0, 3);
            var survivor = cluster.hosts.getLast();
            var discovery =
                    initial.stream().map(host -> host.addresses().listen()).toList();
            cluster.hosts.forEach(host -> host.setAddresses(host.addresses().discovering(discovery)));
            loseAllButOne(cluster, survivor);
            survivor.setAddresses(survivor.addresses().movedTo("http://10.0.1.4:2380"));

            boolean late = seed % 2 == 1;
            initial.forEach(Host::start);
            cluster.runUntil(late ? 10 : cluster.random.nextDouble(1), () -> false);
            survivor.startAsNewCluster();
            cluster.await("all have the key", 90, () -> cluster.hosts.stream().allMatch(OperatedCluster::hasKey));
            assertEquals(late, initial.stream().anyMatch(Host::wasSuperseded));
            cluster.awaitAllReady();
            awaitUrlsRecorded(cluster);
            assertEquals(3, cluster.voters().size());
        }
    }

    /** The empty members come back at each other's addresses, and at first they cannot dial the survivor. */
    @ParameterizedTest
    @MethodSource("seeds")
    void recoveryWithWrongAndSwappedAddresses_noSecondClusterServes(int seed) {
        try (var cluster = new OperatedCluster(seed, true, 4)) {
            var initial = cluster.hosts.subList(0, 3);
            var survivor = cluster.hosts.getLast();
            var urls = new ArrayList<>(
                    Lists.transform(initial, host -> host.addresses().listen()));
            cluster.hosts.forEach(host -> host.setAddresses(host.addresses().discovering(List.copyOf(urls))));
            loseAllButOne(cluster, survivor);
            Collections.shuffle(urls, cluster.random);
            initial.forEach(host -> host.setAddresses(host.addresses().movedTo(urls.removeLast())));
            survivor.setAddresses(
                    survivor.addresses().movedTo("http://10.0.1.4:2380").advertising(Addresses.UNRESOLVABLE));
            survivor.startAsNewCluster();
            initial.forEach(Host::start);
            assertFalse(cluster.runUntil(20, () -> initial.stream().anyMatch(host -> host.openedApi() != null)));

            restart(
                    survivor,
                    survivor.addresses().advertising(survivor.addresses().listen()));
            cluster.awaitAllReady();
            assertTrue(cluster.hosts.stream().allMatch(OperatedCluster::hasKey));
            awaitUrlsRecorded(cluster);
        }
    }

    @ParameterizedTest
    @CsvSource({"true, false", "false, false", "true, true", "false, true"})
    void survivorIsKilledOrStopsWithASlowDisk_newClusterHasItsLastWrite(boolean leader, boolean slow) {
        try (var cluster = new OperatedCluster(FIRST, false, 3)) {
            cluster.start();
            var survivor = cluster.hosts.stream()
                    .filter(host -> host.isLeader() == leader)
                    .findFirst()
                    .orElseThrow();
            if (slow) survivor.disk().slowBy(Duration.ofMillis(900).toNanos());
            for (var key : List.of("a", "b", "c")) {
                cluster.callOn(
                        survivor,
                        PutRequest.newBuilder()
                                .setKey(ByteString.copyFromUtf8(key))
                                .build());
            }
            if (slow) survivor.stopGracefully();
            else survivor.stop(ExitCause.KILLED);
            cluster.await("the survivor has stopped", 30, () -> !survivor.isRunning());
            for (var host : cluster.hosts) {
                if (host != survivor) host.loseDisk(ExitCause.KILLED);
            }

            survivor.startAsNewCluster();
            cluster.await("the survivor is ready", 60, survivor::isReady);
            assertEquals(
                    4, Objects.requireNonNull(survivor.api()).state().store().keyCount());
        }
    }

    private static void loseAllButOne(OperatedCluster cluster, Host survivor) {
        cluster.start();
        cluster.await("the survivor has the key", 5, () -> OperatedCluster.hasKey(survivor));
        survivor.stopGracefully();
        cluster.await("the survivor has stopped", 30, () -> !survivor.isRunning());
        for (var host : cluster.hosts) {
            if (host != survivor) host.loseDisk(ExitCause.KILLED);
        }
    }

    /** The round trip takes 600 ms with the default election timeout, and twice as long with a longer one. */
    @ParameterizedTest
    @CsvSource({"300, 1000", "600, 3000"})
    void membersAreFarApart_aReplicaReadsAndReplacesADrainedVoter(int latencyMillis, int electionTimeoutMillis) {
        try (var cluster = new OperatedCluster(
                FIRST, true, 4, Duration.ofMillis(latencyMillis), Duration.ofMillis(electionTimeoutMillis))) {
            cluster.start();
            cluster.callOn(
                    cluster.hosts.getLast(),
                    RangeRequest.newBuilder()
                            .setKey(ByteString.copyFromUtf8("any"))
                            .build());
            cluster.call(MemberDrainRequest.newBuilder().setName("m1").build());
            cluster.await("the drained member has left", 90, () -> !cluster.hosts
                    .getFirst()
                    .isInService());
            assertEquals(cluster.hosts.subList(1, 4), cluster.voters());
        }
    }
}

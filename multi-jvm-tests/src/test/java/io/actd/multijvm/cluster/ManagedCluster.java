package io.actd.multijvm.cluster;

import io.actd.multijvm.client.Await;
import io.actd.multijvm.server.ServerConfig;
import io.actd.protocol.extension.ClusterStatusRequest;
import io.actd.protocol.extension.ClusterStatusResponse;
import io.actd.protocol.extension.ExtensionGrpc;
import io.actd.protocol.extension.MemberStatus;
import io.actd.protocol.extension.MembershipEvent;
import io.actd.protocol.extension.MembershipSetRequest;
import io.actd.protocol.extension.MembershipSettings;
import io.actd.testkit.Polling;
import io.actd.testkit.Ports;
import java.time.Duration;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The processes {@code m1}, {@code m2}… of a cluster with managed membership and three voters, of which the first three
 * are the initial members. Their command lines differ only in name, zone, directory and ports.
 *
 * <p>This class starts processes, sets the grace periods and reads the cluster's status. It changes no membership.
 */
public final class ManagedCluster {
    static final List<String> INITIAL_MEMBERS = List.of("m1", "m2", "m3");

    private static final String ZONE_FLAG = "--zone=";
    private static final int VOTERS = INITIAL_MEMBERS.size();
    private static final Duration POLL_INTERVAL = Duration.ofMillis(400);

    private final FaultCluster cluster;
    private final SequencedMap<String, ServerConfig> unstarted = new LinkedHashMap<>();

    ManagedCluster(FaultCluster cluster, List<ServerConfig> configs) {
        this.cluster = cluster;
        configs.forEach(config -> unstarted.put(config.name(), config));
    }

    /** Assigns these zones to {@code m1}, {@code m2}… before they start. The other processes get none. */
    public ManagedCluster inZones(String... zones) {
        var next = List.of(zones).iterator();
        unstarted.replaceAll((name, config) -> next.hasNext() ? config.with(ZONE_FLAG + next.next()) : config);
        return this;
    }

    /** Sets how long a voter may be silent before it loses its vote, and a replica before it is removed. */
    public ManagedCluster setGracePeriods(Duration ofVoters, Duration ofReplicas) {
        var settings = MembershipSettings.newBuilder()
                .setVoterGraceMillis(ofVoters.toMillis())
                .setReplicaGraceMillis(ofReplicas.toMillis());
        var request = MembershipSetRequest.newBuilder().setSettings(settings).build();
        cluster.leader().callUntilDone(ExtensionGrpc.getMembershipSetMethod(), request);
        return this;
    }

    /** Starts all processes at once, and returns when the cluster {@linkplain #awaitHealthy is healthy}. */
    public ManagedCluster start() {
        return launch(unstarted.keySet().toArray(String[]::new)).awaitHealthy();
    }

    /** Starts these processes at once, and returns when they look for the cluster or have found it. */
    public ManagedCluster launch(String... names) {
        var started = Stream.of(names)
                .map(name -> cluster.launch(Objects.requireNonNull(unstarted.remove(name))))
                .toList();
        for (var member : started) {
            Await.pollSlowly(
                    member + " listens for peers",
                    () -> Optional.of(member.config().peerPort()).filter(Ports::isOpen));
        }
        return this;
    }

    /**
     * Starts the next process in the zone of the killed member, with its own name, addresses and empty disk. The
     * clients of the killed member move to it.
     */
    public void launchInPlaceOf(ClusterMember killed) {
        var next = unstarted.pollFirstEntry().getValue();
        var zone = killed.config().extraFlags().stream()
                .filter(flag -> flag.startsWith(ZONE_FLAG))
                .findFirst();
        killed.relaunch(zone.map(next::with).orElse(next));
    }

    /**
     * Waits until all running processes serve as members of one cluster, which has three voters, all of them running.
     */
    public ManagedCluster awaitHealthy() {
        cluster.running().forEach(ClusterMember::awaitReady);
        await("three running voters", status -> {
            var responding = status.getMembersList().stream().filter(member -> member.getAppliedIndex() > 0);
            return responding.count() == cluster.running().size()
                    && votersOf(status).count() == VOTERS
                    && runningVoters(status).size() == VOTERS;
        });
        return this;
    }

    /**
     * Waits until no member lags by more than one poll. A restarted member serves earlier, while it may still apply
     * what was written during its start.
     */
    public void awaitCaughtUp() {
        var previousIndex = new AtomicLong(Long.MAX_VALUE);
        await("all members to catch up", status -> {
            var applied = status.getMembersList().stream()
                    .mapToLong(MemberStatus::getAppliedIndex)
                    .summaryStatistics();
            return applied.getMin() >= previousIndex.getAndSet(applied.getMax());
        });
    }

    /** Waits until the cluster has one voter for each of these zones, which must be sorted. */
    public void awaitVotersIn(String... zones) {
        await("voters in " + List.of(zones), status -> votersOf(status)
                .map(MemberStatus::getZone)
                .sorted()
                .toList()
                .equals(List.of(zones)));
    }

    /** Waits until exactly these are the members. */
    public void awaitMembers(String... names) {
        await("the members " + List.of(names), status -> status.getMembersList().stream()
                .map(member -> member.getMember().getName())
                .collect(Collectors.toSet())
                .equals(Set.of(names)));
    }

    /** The running voters, the leader first. */
    public List<ClusterMember> voters() {
        return runningVoters(status());
    }

    /** The version of the membership, which each change increases. */
    public long version() {
        return status().getManaged().getVersion();
    }

    /** The membership changes after this {@link #version}, oldest first. */
    public List<MembershipEvent> eventsAfter(long version) {
        return status().getManaged().getEventsList().stream()
                .filter(event -> event.getVersion() > version)
                .toList();
    }

    private List<ClusterMember> runningVoters(ClusterStatusResponse status) {
        return votersOf(status)
                .map(MemberStatus::getMember)
                .sorted(Comparator.comparing(voter -> voter.getID() != status.getLeader()))
                .flatMap(voter -> cluster.running().stream()
                        .filter(member -> member.name().equals(voter.getName())))
                .toList();
    }

    private static Stream<MemberStatus> votersOf(ClusterStatusResponse status) {
        return status.getMembersList().stream()
                .filter(member -> !member.getMember().getIsLearner());
    }

    private ClusterStatusResponse status() {
        return await("a leader", status -> true);
    }

    private ClusterStatusResponse await(String what, Predicate<ClusterStatusResponse> condition) {
        try {
            return Polling.await(
                    what, Await.TIMEOUT, POLL_INTERVAL, () -> statusAtLeader().filter(condition));
        } catch (AssertionError timeout) {
            throw new AssertionError(timeout.getMessage() + "; the leader reports " + statusAtLeader(), timeout);
        }
    }

    private Optional<ClusterStatusResponse> statusAtLeader() {
        return cluster.running().stream()
                .flatMap(
                        member -> member
                                .tryCall(
                                        ExtensionGrpc.getClusterStatusMethod(),
                                        ClusterStatusRequest.getDefaultInstance())
                                .stream())
                .filter(status -> status.getLeader() == status.getHeader().getMemberId())
                .findFirst();
    }
}

package io.actd.junit5;

import io.actd.client.Store;
import io.actd.client.Tls;
import io.actd.testkit.Network;
import io.actd.testkit.Ports;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The cluster of a test class. It starts with an empty store and is stopped after the last test of the class. */
public final class ActdCluster {
    private static final Duration LEADER_TIMEOUT = Duration.ofSeconds(30);

    private final Path dir;
    private final ClusterSettings settings;
    private final Network network = new Network();
    private final TestConductor conductor;
    private final List<ActdMember> members = new ArrayList<>();
    private int replacements;
    private @Nullable Store sharedClient;

    ActdCluster(ServerLauncher launcher, ActdTest wanted, Path dir) throws IOException {
        this.dir = dir;
        this.settings = ClusterSettings.of(wanted, dir);
        var peers = new LinkedHashMap<String, ActdMember.PeerUrls>();
        for (int i = 1; i <= wanted.members(); i++) peers.put("m" + i, peerUrls("m" + i));
        var initialCluster = peers.entrySet().stream()
                .map(peer -> peer.getKey() + "=" + peer.getValue().advertised())
                .collect(Collectors.joining(","));
        peers.forEach((name, urls) -> members.add(new ActdMember(launcher, this, name, urls, initialCluster)));
        this.conductor = new TestConductor(this);
    }

    /** A proxy could not tell which of the members inside this JVM has connected. */
    private ActdMember.PeerUrls peerUrls(String name) {
        var listening = settings.url(Ports.free());
        var advertised = settings.processes()
                ? settings.url(network.proxy(name, 0, listening).port())
                : listening;
        return new ActdMember.PeerUrls(listening, advertised);
    }

    /**
     * Starts all dead members concurrently, because bootstrapping a cluster needs all of them. Fails with the earliest
     * failure, because the other members may only have timed out waiting for that one.
     */
    CompletableFuture<Void> start() {
        var result = new CompletableFuture<Void>();
        var starts = members.stream()
                .map(member -> CompletableFuture.runAsync(member::start, task -> new Thread(task, "actd-start").start())
                        .exceptionally(failure -> {
                            result.completeExceptionally(failure);
                            return null;
                        }))
                .toArray(CompletableFuture[]::new);
        return CompletableFuture.allOf(starts).thenCompose(ended -> {
            result.complete(null);
            return result;
        });
    }

    /** Kills all members and restarts them with their data. Returns when they serve clients. */
    public void restart() {
        members.forEach(ActdMember::kill);
        start().join();
    }

    /**
     * Ends all faults of links and all pauses, and restarts the killed members with their data. Returns when there is a
     * leader and every member serves clients. {@link ActdTest} calls this after each test.
     */
    public void heal() {
        boolean disturbed = network.hasFault() || members.stream().anyMatch(ActdMember::isDisturbed);
        network.heal();
        if (!disturbed || members.isEmpty()) return;
        members.forEach(ActdMember::heal);
        start().join();
        leader();
        for (var member : members) member.awaitServing(LEADER_TIMEOUT);
    }

    /** {@link Server#administrativeState} of the member that has applied the most entries. */
    String administrativeState() {
        return members.stream()
                .map(ActdMember::administrativeState)
                .max(Comparator.comparingLong(ActdMember.AdministrativeState::appliedIndex))
                .map(ActdMember.AdministrativeState::text)
                .orElse("");
    }

    /** Replaces the cluster by an empty one with the same URLs. Kills the nodes, which remember the old one. */
    void replace() {
        conductor.nodes().forEach(ActdNode::kill);
        var token = "replacement" + ++replacements;
        for (var member : members) member.discardData(dir, token);
        heal();
    }

    /**
     * Moves the leader's clock forward. Returns when the leases with less than a second left have expired. A session
     * notices the loss of its lease at its next keep-alive. Requests in flight may time out.
     *
     * @throws IllegalArgumentException if the time is negative
     * @throws IllegalStateException if there is no {@linkplain #leader leader}, or the only member is a paused process
     */
    public void advanceClock(Duration time) {
        if (time.isNegative()) throw new IllegalArgumentException("the clock cannot go back: " + time);
        leader().advanceClock(time);
    }

    /** All members, dead or alive. */
    public List<ActdMember> members() {
        return List.copyOf(members);
    }

    /**
     * Returns the member with this {@linkplain ActdMember#name name}.
     *
     * @throws IllegalArgumentException if there is none
     */
    public ActdMember member(String name) {
        return members.stream()
                .filter(member -> member.name().equals(name))
                .findAny()
                .orElseThrow(() -> new IllegalArgumentException("no member is named " + name));
    }

    /**
     * Returns the leader. A partitioned or paused member does not count, unless it is the only member.
     *
     * @throws IllegalStateException if there is none within 30 seconds
     */
    public ActdMember leader() {
        long deadline = System.nanoTime() + LEADER_TIMEOUT.toNanos();
        while (System.nanoTime() < deadline) {
            for (var member : members) {
                if (member.isLeader() && (members.size() == 1 || !member.isCutOff())) return member;
            }
            LockSupport.parkNanos(5_000_000);
        }
        throw new IllegalStateException("no leader was elected");
    }

    /** The URLs of all members, separated by commas, for {@link Store#connect}. */
    public String endpoints() {
        if (members.isEmpty()) {
            throw new IllegalStateException(
                    "@ActdTest(members = 0) has no store; TestConductor.connect() reaches an embedded one");
        }
        return String.join(",", members.stream().map(ActdMember::url).toList());
    }

    /** The files that a client needs; empty without {@link ActdTest#tls}. */
    public Optional<Tls> tls() {
        return Optional.ofNullable(settings.tls());
    }

    /** A new client, to be closed by the caller. */
    public Store connect() {
        return connect(endpoints());
    }

    Store connect(String endpoints) {
        return Store.connect(settings.client(endpoints, Duration.ofSeconds(20)));
    }

    /** The client that tests get as a parameter; a new one if a test has closed the last. */
    synchronized Store sharedClient() {
        if (sharedClient == null || sharedClient.isClosed()) sharedClient = connect();
        return sharedClient;
    }

    synchronized void closeSharedClient() {
        if (sharedClient != null) sharedClient.close();
    }

    /** Kills all nodes and members. The future completes when the members have closed their files. */
    CompletableFuture<Void> close() {
        conductor.retainNodes(0);
        var closed = members.stream().map(ActdMember::close).toArray(CompletableFuture[]::new);
        try {
            network.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return CompletableFuture.allOf(closed);
    }

    ClusterSettings settings() {
        return settings;
    }

    Network network() {
        return network;
    }

    TestConductor conductor() {
        return conductor;
    }

    Path dir() {
        return dir;
    }
}

package io.actd.junit5;

import io.actd.client.Settings;
import io.actd.client.Store;
import io.actd.testkit.Ports;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/** The cluster of a test class. It starts with an empty store and is stopped after the last test of the class. */
public final class ActdCluster {
    private static final Duration LEADER_TIMEOUT = Duration.ofSeconds(30);

    private final Path dir;
    private final List<ActdMember> members = new ArrayList<>();
    private int replacements;
    private @Nullable Store sharedClient;

    ActdCluster(ServerLauncher launcher, ActdTest wanted, Path dir) throws IOException {
        this.dir = dir;
        var peers = new ArrayList<String>();
        for (int i = 1; i <= wanted.members(); i++) peers.add("m" + i + "=http://127.0.0.1:" + Ports.free());
        for (var peer : peers) {
            var parts = peer.split("=", 2);
            members.add(new ActdMember(launcher, wanted.processes(), parts[0], parts[1], String.join(",", peers), dir));
        }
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
     * Ends all partitions and pauses, and restarts the killed members with their data. Returns when there is a leader
     * and every member serves clients. {@link ActdTest} calls this after each test.
     */
    public void heal() {
        if (members.stream().noneMatch(ActdMember::isDisturbed)) return;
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
                .orElseThrow()
                .text();
    }

    /** Replaces the cluster by an empty one with the same URLs. */
    void replace() {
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
     * Returns the leader. A partitioned or paused member does not count, unless it is the only member.
     *
     * @throws IllegalStateException if there is none within 30 seconds
     */
    public ActdMember leader() {
        long deadline = System.nanoTime() + LEADER_TIMEOUT.toNanos();
        while (System.nanoTime() < deadline) {
            for (var member : members) {
                if (member.isLeader() && (members.size() == 1 || !member.isPartitioned())) return member;
            }
            LockSupport.parkNanos(5_000_000);
        }
        throw new IllegalStateException("no leader was elected");
    }

    /** The URLs of all members, separated by commas, for {@link Store#connect}. */
    public String endpoints() {
        return String.join(",", members.stream().map(ActdMember::url).toList());
    }

    /** A new client, to be closed by the caller. */
    public Store connect() {
        return Store.connect(Settings.of(endpoints()).withTimeout(Duration.ofSeconds(20)));
    }

    /** The client that tests get as a parameter; a new one if a test has closed the last. */
    synchronized Store sharedClient() {
        if (sharedClient == null || sharedClient.isClosed()) sharedClient = connect();
        return sharedClient;
    }

    synchronized void closeSharedClient() {
        if (sharedClient != null) sharedClient.close();
    }

    Path dir() {
        return dir;
    }
}

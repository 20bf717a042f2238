package io.actd.simulation;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.actd.actors.member.CorruptionCheckSettings;
import io.actd.actors.member.MemberConfig;
import io.actd.protocol.ServerVersion;
import io.actd.protocol.api.Member;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.extension.MembershipSettings;
import io.actd.simulation.cluster.Addresses;
import io.actd.simulation.cluster.Host;
import io.actd.simulation.cluster.Host.ExitCause;
import io.actd.simulation.cluster.RpcRequest;
import io.actd.simulation.cluster.SimulatedNetwork;
import io.actd.simulation.scheduler.RunQueue;
import io.actd.simulation.scheduler.Trace;
import io.actd.simulation.scheduler.VirtualProcess;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A simulated cluster without load, whose processes a test starts and stops as an operator would. By default, the first
 * three hosts are the initial members. It checks all the time that a URL that leads nowhere is never recorded.
 */
final class OperatedCluster implements AutoCloseable {
    private static final ByteString KEY = ByteString.copyFromUtf8("written first");
    private static final long POLL_NANOS = 50_000_000L;

    final List<Host> hosts = new ArrayList<>();
    final SplittableRandom random;

    final RunQueue queue;
    final SimulatedNetwork network;
    private final String description;
    private @Nullable String failure;

    /**
     * @param latency the time that each message takes from one host to another
     * @param leaderZone the preferred zone, in which only the first host is; empty for no zones
     */
    OperatedCluster(
            long seed,
            boolean managed,
            int size,
            int voters,
            Duration latency,
            Duration electionTimeout,
            boolean avoidsSlowMembers,
            String leaderZone) {
        this.random = new SplittableRandom(seed);
        this.description = "seed " + seed + (managed ? ", managed" : ", manual");
        var trace = new Trace(Boolean.getBoolean("simulation.trace") ? System.out::println : null);
        this.queue = new RunQueue(random.split(), trace);
        LogCapture.start(
                trace.isPrinting() ? Level.INFO : Level.ERROR, (level, line) -> trace.note(queue.now(), "log", line));
        this.network = new SimulatedNetwork(queue, random.split(), message -> {});
        network.setDistance(latency);
        var settings = MembershipSettings.newBuilder()
                .setVoters(voters)
                .setLeaderZone(leaderZone)
                .setVoterGraceMillis(600_000)
                .setReplicaGraceMillis(600_000);
        var members = members(1, size);
        for (var member : members) {
            var self = member.toBuilder()
                    .addClientURLs("http://" + member.getName() + ":2379")
                    .build();
            var zone = leaderZone.isEmpty() || hosts.isEmpty() ? leaderZone : self.getName();
            var config = config(
                    self,
                    members.subList(0, voters),
                    electionTimeout,
                    avoidsSlowMembers,
                    new MemberConfig.Reconfiguration(true, 1, managed, zone));
            hosts.add(new Host(
                    config,
                    managed ? settings.build() : null,
                    network,
                    queue,
                    random.split(),
                    restartAfterItsOwnExit(),
                    hosts));
        }
    }

    OperatedCluster(long seed, boolean managed, int size, Duration latency, Duration electionTimeout) {
        this(seed, managed, size, 3, latency, electionTimeout, true, "");
    }

    OperatedCluster(long seed, boolean managed, int size) {
        this(seed, managed, size, Duration.ZERO, Duration.ofSeconds(1));
    }

    static List<Member> members(int firstId, int size) {
        return IntStream.range(firstId, firstId + size)
                .mapToObj(i -> Member.newBuilder()
                        .setID(i)
                        .setName("m" + i)
                        .addPeerURLs("http://10.0.0." + i + ":2380")
                        .build())
                .toList();
    }

    static MemberConfig config(
            Member self,
            List<Member> initialMembers,
            Duration electionTimeout,
            boolean avoidsSlowMembers,
            MemberConfig.Reconfiguration reconfiguration) {
        var dataDir = Path.of("/" + self.getName());
        return new MemberConfig(
                self,
                /* clusterId= */ 0,
                MemberConfig.Start.BOOTSTRAP,
                initialMembers,
                dataDir,
                dataDir.resolve("member").resolve("wal"),
                /* maxWals= */ 5,
                /* maxWalsForAbsentPeers= */ 0,
                /* heartbeat= */ Duration.ofMillis(100),
                electionTimeout,
                /* preVote= */ true,
                avoidsSlowMembers,
                /* initialTickAdvance= */ true,
                /* snapshotCount= */ 10_000,
                /* catchupEntries= */ 5000,
                /* quotaBytes= */ 2L << 30,
                /* diskReserveBytes= */ 0,
                /* maxRequestBytes= */ 1536 << 10,
                /* watchProgressInterval= */ Duration.ofMinutes(10),
                /* leaseCheckpointInterval= */ Duration.ofMinutes(5),
                /* flushInterval= */ Duration.ofMillis(100),
                /* compactionBatchLimit= */ 10_000,
                /* compactionPause= */ Duration.ofMillis(10),
                MemberConfig.AutoCompaction.Off.INSTANCE,
                reconfiguration,
                ServerVersion.CURRENT.toString(),
                CorruptionCheckSettings.NONE);
    }

    /** A real process restarts itself after it was superseded. */
    private Host.Listener restartAfterItsOwnExit() {
        var supervisor = new VirtualProcess("supervisor", queue, 1);
        return new Host.Listener() {
            @Override
            public void onProcessExit(Host host, ExitCause cause, @Nullable Throwable reason) {
                if (reason != null) failure = host.name() + " has failed: " + reason;
                if (cause == ExitCause.STOPPED && host.wasSuperseded()) {
                    supervisor.after(POLL_NANOS, "restart", () -> {
                        if (!host.isRunning()) host.start();
                    });
                }
            }
        };
    }

    /** Starts all hosts, and writes a key. */
    void start() {
        hosts.forEach(Host::start);
        awaitAllReady();
        call(PutRequest.newBuilder().setKey(KEY).build());
    }

    void awaitAllReady() {
        await("all members are ready", 60, () -> hosts.stream().allMatch(Host::isReady));
    }

    /** Repeats the request on the leader until it succeeds. */
    void call(Message request) {
        call(Host::isLeader, request);
    }

    /** Repeats the request on this host until it succeeds. */
    void callOn(Host host, Message request) {
        call(host::equals, request);
    }

    private void call(Predicate<Host> target, Message request) {
        var done = new AtomicBoolean();
        for (int attempt = 0; attempt < 10 && !done.get(); attempt++) {
            hosts.stream()
                    .filter(target)
                    .map(Host::server)
                    .filter(Objects::nonNull)
                    .forEach(server -> server.process()
                            .submit("api", () -> server.call(request).thenRun(() -> done.set(true))));
            runUntil(8, done::get);
        }
        assertTrue(done.get(), () -> "a request has failed; " + this);
    }

    boolean hasLeader() {
        return hosts.stream().anyMatch(Host::isLeader);
    }

    Host leader() {
        await("a leader is elected", 30, this::hasLeader);
        return hosts.stream().filter(Host::isLeader).findAny().orElseThrow();
    }

    List<Host> followers() {
        var leader = leader();
        return hosts.stream().filter(host -> host != leader && host.isRunning()).toList();
    }

    /** Returns the highest term of any member. */
    long term() {
        return hosts.stream()
                .map(Host::api)
                .filter(Objects::nonNull)
                .mapToLong(api -> api.status().term())
                .max()
                .orElseThrow();
    }

    void runFor(double seconds) {
        runUntil(seconds, () -> false);
    }

    /** Sends a request once, with a deadline of a minute. */
    static CompletableFuture<Message> send(Host host, RpcRequest request) {
        var server = Objects.requireNonNull(host.server());
        return CompletableFuture.completedFuture(request)
                .thenComposeAsync(
                        same -> server.call(request, Duration.ofMinutes(1).toNanos(), new CompletableFuture<>()),
                        task -> server.process().submit("api", task));
    }

    /** Sends a request once, and returns its response. */
    Message callOnce(Host host, RpcRequest request) {
        var response = send(host, request);
        await("a response arrives", 60, response::isDone);
        return response.join();
    }

    /** Returns the hosts that are voters according to the leader. */
    List<Host> voters() {
        await("a leader is elected", 30, this::hasLeader);
        var voters = hosts.stream()
                .filter(Host::isLeader)
                .map(Host::api)
                .filter(Objects::nonNull)
                .findAny()
                .orElseThrow()
                .state()
                .membership()
                .voters();
        return hosts.stream().filter(host -> voters.contains(host.memberId())).toList();
    }

    /** Returns the peer URLs in the membership that this host has applied, by member ID. */
    static Map<Long, List<String>> recordedUrls(Host host) {
        var api = host.openedApi();
        return api == null
                ? Map.of()
                : api.state().members().all().stream()
                        .collect(Collectors.toMap(Member::getID, Member::getPeerURLsList));
    }

    static boolean hasKey(Host host) {
        var api = host.api();
        return api != null && api.state().store().keyCount() == 1;
    }

    void await(String what, int seconds, BooleanSupplier condition) {
        assertTrue(runUntil(seconds, condition), () -> "expected within " + seconds + " s: " + what + "; " + this);
    }

    /** Returns false if the condition does not hold within this virtual time. */
    boolean runUntil(double seconds, BooleanSupplier condition) {
        long end = queue.now() + (long) (seconds * 1e9);
        while (!condition.getAsBoolean() && queue.now() < end) {
            long until = queue.now() + POLL_NANOS;
            while (queue.step(until)) {}
            assertNull(failure, description);
            for (var host : hosts) {
                assertFalse(
                        recordedUrls(host).containsValue(List.of(Addresses.UNRESOLVABLE)),
                        () -> "a wrong URL was recorded; " + this);
            }
        }
        return condition.getAsBoolean();
    }

    @Override
    public String toString() {
        return description
                + hosts.stream()
                        .map(host -> "\n" + host.name() + " " + host.addresses()
                                + (host.isRunning() ? " knows " + recordedUrls(host) : " is down"))
                        .collect(Collectors.joining());
    }

    @Override
    public void close() {
        hosts.forEach(host -> host.stop(ExitCause.KILLED));
        LogCapture.stopCapturing();
    }
}

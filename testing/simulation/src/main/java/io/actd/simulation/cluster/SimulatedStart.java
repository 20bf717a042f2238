package io.actd.simulation.cluster;

import io.actd.actors.bootstrap.ManualMode;
import io.actd.actors.bootstrap.MembershipMode;
import io.actd.actors.bootstrap.StartDriver;
import io.actd.actors.bootstrap.StartFlags;
import io.actd.actors.bootstrap.StartProtocol.StartMember;
import io.actd.actors.bootstrap.StartProtocol.Stop;
import io.actd.actors.member.MemberConfig;
import io.actd.actors.member.MemberRemovedException;
import io.actd.persistence.environment.Environment;
import io.actd.protocol.api.Member;
import io.actd.protocol.join.ClusterInfoRequest;
import io.actd.protocol.join.ClusterInfoResponse;
import io.actd.protocol.lock.Lock;
import io.actd.simulation.scheduler.VirtualProcess;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.ConnectException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;

/**
 * Runs the {@link StartDriver} of one process, as {@code node} does in production. Only the transport of its requests is simulated.
 * It is subject to partitions, and an address leads to whichever process listens there.
 */
final class SimulatedStart implements StartDriver.Host {
    private static final long MAX_LATENCY_NANOS = 10_000_000L;
    private static final long TIMEOUT_NANOS = 10_000_000_000L;
    private static final long RESET_POLL_NANOS = 200_000_000L;

    final StartDriver driver;

    private final Host host;
    private final MemberConfig config;
    private final MemberInstance instance;
    private final VirtualProcess process;
    private final Environment environment;
    private final Queue<Runnable> tasks = new ArrayDeque<>();
    private final VirtualProcess.Lock thread;
    private boolean serving;

    SimulatedStart(Host host, MemberInstance instance, Environment environment, boolean forceNewCluster) {
        this.host = host;
        this.config = host.flags();
        this.instance = instance;
        this.process = instance.process();
        this.environment = environment;
        this.thread = process.new Lock();
        var urls = List.of(host.addresses().advertised());
        var flags = new StartFlags(
                host.name(), "", urls, config.electionTimeout(), Duration.ZERO, true, forceNewCluster, mode());
        this.driver = new StartDriver(flags, config, environment, this);
    }

    private MembershipMode mode() {
        var autoJoin = host.extensionFlags().autoJoin();
        if (autoJoin.isPresent()) return autoJoin.get();
        var added = host.addedTo();
        return new ManualMode(
                added == null ? config.initialMembers() : added,
                added != null,
                config.reconfiguration().maxLearners(),
                (one, other) -> false);
    }

    /** Returns whether {@code /readyz} would pass, as far as the start protocol decides that. */
    boolean isReady() {
        return serving && driver.notReadyReason().isEmpty();
    }

    @Override
    public void schedule(Duration delay, Runnable task) {
        if (delay.isZero()) enqueue(task);
        else process.after(delay.toNanos(), "start-timer", () -> enqueue(task));
    }

    /** The simulation reorders the tasks of a process, so this queue keeps their order. */
    private void enqueue(Runnable task) {
        tasks.add(task);
        process.submit("start", () -> {
            try (var held = thread.acquire()) {
                instance.exitOnFailure(tasks.remove());
            }
        });
    }

    @Override
    public CompletionStage<List<String>> discover() {
        return CompletableFuture.completedFuture(host.peers().discover());
    }

    @Override
    public CompletionStage<ClusterInfoResponse> ask(String address, ClusterInfoRequest request, Runnable onConnected) {
        var result = new CompletableFuture<ClusterInfoResponse>();
        afterLatency(() -> {
            var peer = host.peers().connect(address);
            if (peer == null) {
                result.completeExceptionally(new ConnectException("unreachable"));
                return;
            }
            onConnected.run();
            peer.onRequest(request)
                    .thenAccept(response -> afterLatency(() -> result.complete(withInjectedBug(response))));
            failIfUnanswered(result, peer.process(), process.nanoTime() + TIMEOUT_NANOS);
        });
        return result;
    }

    private void afterLatency(Runnable next) {
        process.after(
                host.peers().network().distanceNanos() + environment.random().nextLong(MAX_LATENCY_NANOS),
                "asked",
                next);
    }

    private void failIfUnanswered(CompletableFuture<?> result, VirtualProcess peer, long deadlineNanos) {
        process.after(RESET_POLL_NANOS, "answered?", () -> {
            if (!peer.isAlive()) result.completeExceptionally(new IOException("connection reset"));
            else if (process.nanoTime() >= deadlineNanos) result.completeExceptionally(new TimeoutException());
            if (!result.isDone()) failIfUnanswered(result, peer, deadlineNanos);
        });
    }

    /** A process that does not learn that a member has had a disk starts under that member's ID. */
    private ClusterInfoResponse withInjectedBug(ClusterInfoResponse response) {
        if (!host.ignoresDiskIdentity()) return response;
        var changed = response.toBuilder();
        changed.getMembersBuilderList().forEach(Member.Builder::clearClientURLs);
        response.getDisksMap().forEach((member, disk) -> {
            if (disk != 0 && response.getHasLeader()) changed.removeDisks(member);
        });
        return changed.build();
    }

    @Override
    public void setFilesAside() {
        var files = config.dataDir().resolve("member");
        try {
            if (environment.disk().exists(files))
                environment
                        .disk()
                        .rename(
                                files,
                                config.dataDir()
                                        .resolve(
                                                "before-" + environment.random().nextLong()));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void startMember(StartMember member) {
        var self = config.self().toBuilder().setID(member.memberId()).build();
        instance.run(config.withIdentity(self, member.clusterId(), member.start(), member.members()));
    }

    @Override
    public CompletionStage<String> warmUp() {
        return CompletableFuture.completedStage("a simulated process has no JIT compiler");
    }

    @Override
    public void serve() {
        serving = true;
    }

    @Override
    public void onSuperseded() {
        host.onSuperseded();
    }

    @Override
    public void stop(Stop stop) {
        if (!process.isAlive()) return;
        host.trace(stop.reason());
        switch (stop.cause()) {
            case REMOVED -> {
                if (!host.isManaged()) instance.fail(new MemberRemovedException());
                else if (instance.hasOpenedFiles()) host.rejoin();
                else {
                    host.decommission();
                    host.stop(Host.ExitCause.STOPPED);
                }
            }
            case REPLACED, DISK_USED -> {
                if (host.isManaged()) host.rejoin();
                else host.discardData();
            }
            case REJECTED -> {
                // As in etcd, an added member exits if it reaches only members that lag, and its supervisor restarts
                // it.
                if (host.addedTo() != null && host.isJoining()) host.stop(Host.ExitCause.STOPPED);
                else instance.fail(new IllegalStateException(stop.reason()));
            }
        }
    }
}

package io.actd.node.server;

import com.google.common.util.concurrent.Uninterruptibles;
import io.actd.actors.bootstrap.StartDriver;
import io.actd.actors.bootstrap.StartProtocol.StartMember;
import io.actd.actors.bootstrap.StartProtocol.Stop;
import io.actd.actors.peer.TcpNetwork;
import io.actd.node.config.InitialCluster;
import io.actd.node.config.NodeConfig;
import io.actd.node.config.PeerDiscovery;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.protocol.join.ClusterInfoRequest;
import io.actd.protocol.join.ClusterInfoResponse;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Connects the {@link StartDriver} of a {@link Node} to the network and to DNS, and gives it a thread. Thread-safe. */
final class StartHost implements StartDriver.Host {
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(10);
    private static final Duration WARM_UP_STOP_TIMEOUT = Duration.ofSeconds(10);

    /** Completes when a process without a usable WAL has become a member. */
    final CompletableFuture<StartMember> accepted = new CompletableFuture<>();

    /** Completes when the member may serve clients. */
    final CompletableFuture<Void> serving = new CompletableFuture<>();

    /** Completes when the member must restart, because it has bootstrapped a cluster that exists already. */
    final CompletableFuture<Void> superseded = new CompletableFuture<>();

    /** Completes if the protocol ends the start or stops the member, and fails if one of its tasks has failed. */
    final CompletableFuture<Stop> stopped = new CompletableFuture<>();

    /** Complete this once the peer ports are open. No task runs before. */
    final CompletableFuture<Void> listening = new CompletableFuture<>();

    /** Complete this once a signal stops the member gracefully. The warm-up waits for that, so that a signal leaves none of its files. */
    final CompletableFuture<Void> stoppable = new CompletableFuture<>();

    private final NodeConfig config;
    private final TcpNetwork network;
    private volatile boolean shuttingDown;
    private final HostProcess process;
    private final MemoryBudgets memory;
    private final ScheduledExecutorService thread = new ScheduledThreadPoolExecutor(
            1, Thread.ofPlatform().name("actd-start").daemon().factory(), new ThreadPoolExecutor.DiscardPolicy());

    // Guarded by this.
    private @Nullable Thread warmUpThread;
    private boolean warmUpEnded;

    StartHost(NodeConfig config, TcpNetwork network, HostProcess process, MemoryBudgets memory) {
        this.process = process;
        this.memory = memory;
        this.config = config;
        this.network = network;
    }

    @Override
    public void schedule(Duration delay, Runnable task) {
        Runnable guarded = () -> {
            try {
                listening.join();
                task.run();
            } catch (RuntimeException | Error e) {
                stopped.completeExceptionally(e);
            }
        };
        thread.schedule(guarded, delay.toNanos(), TimeUnit.NANOSECONDS);
    }

    @Override
    public CompletionStage<List<String>> discover() {
        var autoJoin = config.bootstrap().autoJoin();
        if (autoJoin.isEmpty()) return CompletableFuture.completedStage(InitialCluster.otherPeerUrls(config));
        return CompletableFuture.supplyAsync(
                () -> PeerDiscovery.resolve(autoJoin.get().discoveryUrls()), Thread::startVirtualThread);
    }

    @Override
    public CompletionStage<ClusterInfoResponse> ask(String address, ClusterInfoRequest request, Runnable onConnected) {
        return network.ask(address, request, REQUEST_TIMEOUT, onConnected);
    }

    @Override
    public void setFilesAside() {
        DataDir.setAside(config);
    }

    @Override
    public void startMember(StartMember member) {
        accepted.complete(member);
    }

    @Override
    public synchronized CompletionStage<String> warmUp() {
        var failed = new CompletableFuture<String>();
        if (!warmUpEnded)
            warmUpThread = Thread.ofPlatform().name("actd-warm-up").daemon().start(() -> runWarmUp(failed));
        return failed;
    }

    private void runWarmUp(CompletableFuture<String> failed) {
        try {
            stoppable.get();
            process.warmUp(config, memory);
        } catch (Throwable e) { // the member serves whatever has happened
            DataDir.deleteWarmUp(config);
            synchronized (this) {
                if (!warmUpEnded) failed.complete(StartupException.reason(e));
            }
        }
    }

    /** Returns whether a warm-up has begun, which it does only on a member that takes full part in its cluster. */
    synchronized boolean hasBegunWarmUp() {
        return warmUpThread != null;
    }

    /** Ends the warm-up of a member that shuts down, and keeps that member from starting to serve. */
    void onShutdown() {
        shuttingDown = true;
        endWarmUp();
    }

    /** Interrupts the warm-up, or prevents it. Returns its thread without waiting for it; null if there is none. */
    private synchronized @Nullable Thread endWarmUp() {
        if (!warmUpEnded && warmUpThread != null) warmUpThread.interrupt();
        warmUpEnded = true;
        return warmUpThread;
    }

    @Override
    public void serve() {
        endWarmUp();
        if (!shuttingDown) serving.complete(null);
    }

    @Override
    public void onSuperseded() {
        superseded.complete(null);
    }

    @Override
    public void stop(Stop stop) {
        stopped.complete(stop);
    }

    /** Fails whatever still waits for the protocol, and blocks until its current task and the warm-up have ended. */
    void close() {
        var closed = new StartupException("the member stopped while starting");
        List.of(listening, accepted, serving).forEach(stage -> stage.completeExceptionally(closed));
        thread.shutdownNow();
        thread.close();
        var warmUp = endWarmUp();
        if (warmUp != null) Uninterruptibles.joinUninterruptibly(warmUp, WARM_UP_STOP_TIMEOUT);
    }
}

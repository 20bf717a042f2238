package io.actd.node.server;

import com.google.common.util.concurrent.Uninterruptibles;
import io.actd.actors.bootstrap.StartDriver;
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
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/** Connects the {@link StartDriver} of a {@link NodeInstance} to the network, to DNS and to the warm-up. Thread-safe. */
final class StartHost implements StartDriver.Host {
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(10);
    private static final Duration WARM_UP_STOP_TIMEOUT = Duration.ofSeconds(10);

    /** Complete this once a signal stops the member gracefully. The warm-up waits for that, so that a signal leaves none of its files. */
    final CompletableFuture<Void> stoppable = new CompletableFuture<>();

    private final NodeConfig config;
    private final TcpNetwork network;

    private final HostProcess process;
    private final MemoryBudgets memory;
    private final Executor blocking;

    // Guarded by this.
    private @Nullable Thread warmUpThread;
    private boolean warmUpEnded;

    StartHost(NodeConfig config, TcpNetwork network, HostProcess process, MemoryBudgets memory, Executor blocking) {
        this.blocking = blocking;
        this.process = process;
        this.memory = memory;
        this.config = config;
        this.network = network;
    }

    @Override
    public CompletionStage<List<String>> discover() {
        var autoJoin = config.bootstrap().autoJoin();
        if (autoJoin.isEmpty()) return CompletableFuture.completedStage(InitialCluster.otherPeerUrls(config));
        return CompletableFuture.supplyAsync(
                () -> PeerDiscovery.resolve(autoJoin.get().discoveryUrls()), blocking);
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

    /** Interrupts the warm-up, or prevents it. Returns its thread without waiting for it; null if there is none. */
    synchronized @Nullable Thread endWarmUp() {
        if (!warmUpEnded && warmUpThread != null) warmUpThread.interrupt();
        warmUpEnded = true;
        return warmUpThread;
    }

    /** Blocks until the warm-up has ended. */
    void close() {
        var warmUp = endWarmUp();
        if (warmUp != null) Uninterruptibles.joinUninterruptibly(warmUp, WARM_UP_STOP_TIMEOUT);
    }
}

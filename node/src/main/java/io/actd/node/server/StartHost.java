package io.actd.node.server;

import io.actd.actors.bootstrap.StartDriver;
import io.actd.actors.peer.transport.TcpNetwork;
import io.actd.node.config.InitialClusterFlags;
import io.actd.node.config.NodeConfig;
import io.actd.node.config.PeerDiscovery;
import io.actd.protocol.join.ClusterInfoRequest;
import io.actd.protocol.join.ClusterInfoResponse;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;

/** Connects the {@link StartDriver} of a {@link NodeInstance} to the network and to DNS. Thread-safe. */
record StartHost(NodeConfig config, TcpNetwork network, Executor blocking) implements StartDriver.Host {
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(10);

    @Override
    public CompletionStage<List<String>> discover() {
        var autoJoin = config.bootstrap().autoJoin();
        if (autoJoin.isEmpty()) return CompletableFuture.completedStage(InitialClusterFlags.otherPeerUrls(config));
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
}

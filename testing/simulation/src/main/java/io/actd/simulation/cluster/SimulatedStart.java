package io.actd.simulation.cluster;

import io.actd.actors.bootstrap.ManualMode;
import io.actd.actors.bootstrap.MembershipMode;
import io.actd.actors.bootstrap.StartDriver;
import io.actd.actors.bootstrap.StartFlags;
import io.actd.actors.member.MemberConfig;
import io.actd.persistence.environment.Environment;
import io.actd.protocol.api.Member;
import io.actd.protocol.join.ClusterInfoRequest;
import io.actd.protocol.join.ClusterInfoResponse;
import io.actd.simulation.scheduler.VirtualProcess;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.ConnectException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;

/**
 * Surrounds the {@link StartDriver} of one process, as {@code node} does in production. Only the transport of its
 * requests is simulated. It is subject to partitions, and an address leads to whichever process listens there.
 */
final class SimulatedStart implements StartDriver.Host {
    private static final long MAX_LATENCY_NANOS = 10_000_000L;
    private static final long TIMEOUT_NANOS = 10_000_000_000L;
    private static final long RESET_POLL_NANOS = 200_000_000L;

    final StartFlags flags;

    private final Host host;
    private final MemberConfig config;

    private final VirtualProcess process;
    private final Environment environment;

    SimulatedStart(Host host, VirtualProcess process, Environment environment, boolean forceNewCluster) {
        this.host = host;
        this.config = host.flags();

        this.process = process;
        this.environment = environment;

        var urls = List.of(host.addresses().advertised());
        this.flags = new StartFlags(host.name(), "", urls, config.electionTimeout(), true, forceNewCluster, mode());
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
            if (environment.disk().exists(files)) {
                environment
                        .disk()
                        .rename(
                                files,
                                config.dataDir()
                                        .resolve(
                                                "before-" + environment.random().nextLong()));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}

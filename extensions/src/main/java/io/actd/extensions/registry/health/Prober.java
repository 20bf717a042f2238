package io.actd.extensions.registry.health;

import com.google.common.net.InetAddresses;
import io.actd.extensions.registry.health.Probe.Result;
import io.actd.protocol.GoDuration;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;

/**
 * Runs probes, only against the allowed networks. A probe resolves its host once and connects to the address that was
 * checked, so a name server cannot redirect it afterwards. Thread-safe.
 */
final class Prober implements AutoCloseable {
    /** As many as there can be checks, so that slow names do not fail the others. */
    private static final int MAX_LOOKUPS = ServiceChecker.MAX_CHECKS;

    private final List<Network> allowed;
    private final EventLoopGroup group = new MultiThreadIoEventLoopGroup(
            1, new DefaultThreadFactory("actd-health-probes", true), NioIoHandler.newFactory());
    private final EventLoop loop = group.next();
    private final SocketProbes sockets = new SocketProbes(loop);
    private final GrpcProbes grpc = new GrpcProbes();

    /** A lookup blocks and cannot be cancelled. Without a queue, a slow one delays no other. */
    private final ExecutorService lookups = new ThreadPoolExecutor(
            0,
            MAX_LOOKUPS,
            1,
            TimeUnit.MINUTES,
            new SynchronousQueue<>(),
            new DefaultThreadFactory("actd-health-lookups", true));

    /**
     * The running lookups by host name. Probes share them, because a lookup may outlast many timeouts. Confined to the
     * event loop.
     */
    private final Map<String, CompletableFuture<InetAddress[]>> resolving = new HashMap<>();

    Prober(List<Network> allowed) {
        this.allowed = allowed;
    }

    /** Returns the result, never an exception. Cancelling it ends the probe. The caller limits the number of probes. */
    CompletableFuture<Result> probe(Probe probe) {
        var result = new CompletableFuture<Result>();
        loop.execute(() -> start(probe, result));
        return result;
    }

    private void start(Probe probe, CompletableFuture<Result> result) {
        var atTimeout =
                new AtomicReference<>(Result.of(false, "timed out after " + GoDuration.format(probe.timeout())));
        var timeout = loop.schedule(
                () -> result.complete(atTimeout.get()), probe.timeout().toNanos(), TimeUnit.NANOSECONDS);
        result.whenComplete((any, cancelled) -> timeout.cancel(false));
        var host = probe.target().getHost();
        try {
            if (InetAddresses.isInetAddress(host)) {
                connect(probe, result, atTimeout::set, InetAddresses.forString(host));
            } else {
                resolving
                        .computeIfAbsent(host, this::resolve)
                        .thenAcceptAsync(
                                addresses -> {
                                    if (addresses.length == 0) {
                                        result.complete(Result.of(false, "cannot resolve " + host));
                                    } else {
                                        connect(probe, result, atTimeout::set, addresses);
                                    }
                                },
                                loop);
            }
        } catch (RejectedExecutionException e) {
            result.complete(Result.of(false, "too many slow host name lookups"));
        }
    }

    /** Completes with no address if the name cannot be resolved. */
    private CompletableFuture<InetAddress[]> resolve(String host) {
        var lookup = CompletableFuture.supplyAsync(
                () -> {
                    try {
                        return InetAddress.getAllByName(host);
                    } catch (UnknownHostException e) {
                        return new InetAddress[0];
                    }
                },
                lookups);
        lookup.whenCompleteAsync((addresses, failure) -> resolving.remove(host), loop);
        return lookup;
    }

    private void connect(
            Probe probe, CompletableFuture<Result> result, Consumer<Result> atTimeout, InetAddress... addresses) {
        if (result.isDone()) return;
        var address = Arrays.stream(addresses).filter(this::isAllowed).findFirst();
        if (address.isEmpty()) {
            var output = probe.target().getHost() + " is outside --health-check-networks";
            result.complete(new Result(Probe.Verdict.REJECTED, output));
            return;
        }
        var socket = new InetSocketAddress(address.get(), probe.target().getPort());
        try {
            switch (probe.type()) {
                case TCP -> sockets.tcp(socket, result);
                case HTTP -> sockets.http(probe, socket, result, atTimeout);
                case GRPC -> grpc.check(probe, socket, result);
            }
        } catch (IOException | RuntimeException e) {
            result.complete(SocketProbes.failure(e));
        }
    }

    /**
     * Returns whether the address is in an allowed network, and is not the wildcard address. A connection to the
     * wildcard address would reach this host, whichever network contains it.
     */
    private boolean isAllowed(InetAddress address) {
        return !address.isAnyLocalAddress() && allowed.stream().anyMatch(network -> network.contains(address));
    }

    @Override
    public void close() {
        lookups.shutdownNow();
        group.shutdownGracefully(0, 1, TimeUnit.SECONDS);
    }
}

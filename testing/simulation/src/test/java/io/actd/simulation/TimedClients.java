package io.actd.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.Message;
import io.actd.protocol.EtcdError;
import io.actd.requests.RpcException;
import io.actd.simulation.cluster.Host;
import io.actd.simulation.cluster.RpcRequest;
import io.actd.simulation.scheduler.VirtualProcess;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Clients that each repeat one request on one host, one call at a time, and measure in virtual time how long they wait.
 * They take a refused call to the next host.
 */
final class TimedClients {
    private static final long MAX_PAUSE_NANOS = 200_000_000L;

    final List<Throwable> failures = new ArrayList<>();

    int refusals;

    private final OperatedCluster cluster;
    private final VirtualProcess process;
    /** When each call in flight began. */
    private final List<Long> startNanos = new ArrayList<>();

    private long longestNanos;

    TimedClients(OperatedCluster cluster, List<Host> hosts, Message... requests) {
        this.cluster = cluster;
        this.process = new VirtualProcess("clients", cluster.queue, 1);
        for (var host : hosts) {
            for (var request : requests) call(host, RpcRequest.of(request).withFailover());
        }
    }

    private void call(Host host, RpcRequest request) {
        Long start = process.nanoTime();
        startNanos.add(start);
        send(host, request).whenComplete((response, failure) -> {
            startNanos.remove(start);
            longestNanos = Math.max(longestNanos, process.nanoTime() - start);
            if (failure != null) failures.add(failure);
            process.after(cluster.random.nextLong(MAX_PAUSE_NANOS), "think", () -> call(host, request));
        });
    }

    private CompletableFuture<Message> send(Host host, RpcRequest request) {
        return OperatedCluster.send(host, request).exceptionallyCompose(failure -> {
            if (!EtcdError.isRefusal(RpcException.of(failure).status().message())) {
                return CompletableFuture.failedFuture(failure);
            }
            refusals++;
            return send(cluster.hosts.get((cluster.hosts.indexOf(host) + 1) % cluster.hosts.size()), request);
        });
    }

    /** Runs the cluster. No call may have failed so far, and none may take longer than the limit during this time. */
    void assertWaitAtMost(long limitMillis, double seconds) {
        longestNanos = 0;
        cluster.runFor(seconds);
        for (long start : startNanos) longestNanos = Math.max(longestNanos, process.nanoTime() - start);
        assertEquals(List.of(), failures);
        assertTrue(longestNanos <= limitMillis * 1_000_000, "a call took " + longestNanos / 1_000_000 + " ms");
    }
}

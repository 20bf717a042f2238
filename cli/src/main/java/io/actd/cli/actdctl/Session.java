package io.actd.cli.actdctl;

import com.google.protobuf.ByteString;
import io.actd.cli.common.CommandException;
import io.actd.grpc.client.RpcClient;
import io.actd.grpc.client.RpcException;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.LeaseGrantRequest;
import io.actd.protocol.api.LeaseGrpc;
import io.actd.protocol.api.LeaseKeepAliveRequest;
import io.actd.protocol.api.LeaseKeepAliveResponse;
import io.actd.protocol.api.LeaseRevokeRequest;
import io.actd.protocol.api.MaintenanceGrpc;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RangeResponse;
import io.actd.protocol.api.StatusRequest;
import io.grpc.MethodDescriptor;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * A lease that a thread keeps alive, for the key of a lock or of a candidate in an election. It is revoked if the
 * process is interrupted before {@link #close}.
 */
final class Session implements AutoCloseable {
    private static final long RETRY_DELAY_MILLIS = 200;
    private static final Duration PROBE_INTERVAL = Duration.ofSeconds(2);

    private final RpcClient client;
    private final long lease;
    private final Thread keepAliveThread;
    private final CompletableFuture<Void> expiry = new CompletableFuture<>();
    private final Thread shutdownHook = new Thread(this::revokeAndExit);
    private volatile boolean acquired;
    private volatile boolean closed;

    Session(RpcClient client, long ttlSeconds) {
        this.client = client;
        var grant = LeaseGrantRequest.newBuilder().setTTL(ttlSeconds).build();
        var granted = client.call(LeaseGrpc.getLeaseGrantMethod(), grant);
        this.lease = granted.getID();
        this.keepAliveThread = Thread.ofPlatform().daemon().name("lease").start(() -> {
            try {
                keepAlive(client.settings(), lease, Duration.ofSeconds(granted.getTTL()), response -> {}, () -> closed);
            } catch (InterruptedException e) {
                // the session is closed
            } finally {
                if (!closed) expiry.complete(null);
            }
        });
        Runtime.getRuntime().addShutdownHook(shutdownHook);
    }

    /**
     * Renews a lease until it has expired, no member has renewed it for its TTL, or it is {@code stopped}. Reconnects
     * after a failure, because a lease must outlast the restart of a member.
     */
    static void keepAlive(
            RpcClient.Settings first,
            long lease,
            Duration ttl,
            Consumer<LeaseKeepAliveResponse> onRenewal,
            BooleanSupplier stopped)
            throws InterruptedException {
        var request = LeaseKeepAliveRequest.newBuilder().setID(lease).build();
        var interval = ttl.dividedBy(3);
        long renewedNanos = System.nanoTime();
        for (var settings = first;
                !stopped.getAsBoolean() && System.nanoTime() - renewedNanos < ttl.toNanos();
                settings = settings.rotated()) {
            try (var own = new RpcClient(settings)) {
                while (true) {
                    var response = own.call(LeaseGrpc.getLeaseKeepAliveMethod(), request, interval);
                    if (response.getTTL() <= 0) return;
                    renewedNanos = System.nanoTime();
                    onRenewal.accept(response);
                    Thread.sleep(interval);
                }
            } catch (RpcException | RpcClient.AuthenticationException e) {
                Thread.sleep(RETRY_DELAY_MILLIS);
            }
        }
    }

    long lease() {
        return lease;
    }

    /**
     * Makes a Lock or Campaign call, and waits for its response. The lease is renewed at any member, so a key that
     * waited at a failed one would block the queue. The call is therefore repeated at the next member (spec LK-11).
     */
    <Q, R> R acquire(MethodDescriptor<Q, R> method, Q request) throws InterruptedException {
        while (!expiry.isDone()) {
            try (var call = client.stream(method)) {
                call.send(request, true);
                while (!expiry.isDone()) {
                    var response = call.poll(PROBE_INTERVAL.toNanos());
                    if (response != null) return response;
                    if (client.settings().endpoints().size() > 1) probe();
                }
            } catch (RpcException e) {
                if (!e.isUnanswered()) throw e;
            } catch (RpcClient.AuthenticationException e) {
                if (!e.isUnanswered()) throw e;
            }
            client.switchEndpoint();
            Thread.sleep(RETRY_DELAY_MILLIS);
        }
        throw CommandException.error("mutex: session is expired");
    }

    /** Throws if the member is silent. Any response will do, even one that rejects an expired token. */
    private void probe() {
        try {
            client.call(MaintenanceGrpc.getStatusMethod(), StatusRequest.getDefaultInstance());
        } catch (RpcException e) {
            if (e.isUnanswered()) throw e;
        }
    }

    /** Reads a key of this session. Fails if it was deleted. */
    RangeResponse read(ByteString key) {
        var response = client.call(
                KVGrpc.getRangeMethod(), RangeRequest.newBuilder().setKey(key).build());
        if (response.getKvsCount() == 0) throw CommandException.error("mutex: session is expired");
        return response;
    }

    /** Blocks until the lease is no longer kept alive. */
    void awaitExpiry() throws InterruptedException {
        keepAliveThread.join();
    }

    /** Completes when the lease is no longer kept alive, unless the session was closed. */
    CompletableFuture<Void> expiry() {
        return expiry;
    }

    /** Records that the lock or the election was won, after which an interrupted process exits with status 0. */
    void markAcquired() {
        acquired = true;
    }

    private void revokeAndExit() {
        try (var own = new RpcClient(client.settings())) {
            var revoke = LeaseRevokeRequest.newBuilder().setID(lease).build();
            own.call(LeaseGrpc.getLeaseRevokeMethod(), revoke);
        } catch (RuntimeException e) {
            // the keys are deleted when the lease expires
        }
        Runtime.getRuntime().halt(acquired ? 0 : 1);
    }

    /** Stops renewing the lease. If the process was interrupted, waits for it to exit instead. */
    @Override
    public void close() {
        try {
            Runtime.getRuntime().removeShutdownHook(shutdownHook);
        } catch (IllegalStateException shuttingDown) {
            new Semaphore(0).acquireUninterruptibly(); // the hook decides the exit status
        }
        closed = true;
        keepAliveThread.interrupt();
    }
}

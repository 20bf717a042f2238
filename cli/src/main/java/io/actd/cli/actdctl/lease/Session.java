package io.actd.cli.actdctl.lease;

import com.google.protobuf.ByteString;
import io.actd.extensions.api.tool.CommandException;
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
import io.actd.protocol.mvcc.KeyValue;
import io.grpc.MethodDescriptor;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A lease that a thread keeps alive, for the key of a lock or of a candidate in an election. It is revoked if the
 * process is interrupted before {@link #close}.
 *
 * <p>No member lets the lease expire earlier than a TTL after the last successful keep-alive was sent. The session ends
 * before that, so that its holder has stopped when the key passes on.
 */
final class Session implements AutoCloseable {
    private static final long RETRY_DELAY_MILLIS = 200;
    private static final Duration PROBE_INTERVAL = Duration.ofSeconds(2);

    private static final long POLL_MILLIS = 20;

    // These are tenths of the TTL. Frequent renewals leave most of it for an election or a change of the endpoint.
    private static final int RENEW_AFTER = 1;
    private static final int ENDING_AFTER = 8;
    private static final int OVER_AFTER = 9;

    /** Receives each renewal of a lease, with the {@link System#nanoTime} before its request was sent. */
    interface RenewalListener {
        void onRenewal(LeaseKeepAliveResponse response, long sentNanos);
    }

    private final RpcClient client;
    private final Duration tenthOfTtl;
    private final long lease;
    private final Thread keepAliveThread;
    private final CompletableFuture<Void> expiry = new CompletableFuture<>();
    private final Thread shutdownHook = new Thread(this::revokeAndExit);
    private final Lock inUse = new ReentrantLock();

    private volatile long renewedNanos = System.nanoTime();
    private volatile @Nullable Thread observerThread;
    private final boolean hasCommand;
    private volatile boolean interrupted;
    private volatile boolean closed;

    /**
     * Grants the lease.
     *
     * @param hasCommand whether an interrupted process exits with 128 plus the number of the signal. Otherwise it exits
     *     with 0 if it has won, and with 1 if not
     */
    Session(RpcClient client, long ttlSeconds, boolean hasCommand) {
        this.hasCommand = hasCommand;
        this.client = client;
        var grant = LeaseGrantRequest.newBuilder().setTTL(ttlSeconds).build();
        var granted = client.call(LeaseGrpc.getLeaseGrantMethod(), grant);
        this.lease = granted.getID();
        var ttl = Duration.ofSeconds(granted.getTTL());
        this.tenthOfTtl = ttl.dividedBy(10);
        RenewalListener listener = (response, sentNanos) -> renewedNanos = sentNanos;
        this.keepAliveThread = Thread.ofPlatform().daemon().name("lease").start(() -> {
            try {
                keepAlive(client.settings(), lease, ttl, tenthOfTtl.multipliedBy(RENEW_AFTER), listener, () -> closed);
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
            Duration interval,
            RenewalListener listener,
            BooleanSupplier stopped)
            throws InterruptedException {
        var request = LeaseKeepAliveRequest.newBuilder().setID(lease).build();
        long renewedNanos = System.nanoTime();
        for (var settings = first;
                !stopped.getAsBoolean() && System.nanoTime() - renewedNanos < ttl.toNanos();
                settings = settings.rotated()) {
            try (var own = new RpcClient(settings)) {
                while (true) {
                    long sentNanos = System.nanoTime();
                    var response = own.call(LeaseGrpc.getLeaseKeepAliveMethod(), request, ttl.dividedBy(3));
                    if (response.getTTL() <= 0) return;
                    renewedNanos = System.nanoTime();
                    listener.onRenewal(response, sentNanos);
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

    /**
     * Records that this key has won the lock or the election. From then on its deletion ends the session. Waits for a
     * renewal if the last one is too old.
     */
    void hold(KeyValue key) throws InterruptedException {
        var settings = client.settings();
        observerThread = Thread.ofPlatform().daemon().name("key").start(() -> {
            try {
                new KeyObserver(key).awaitDeletion(settings, () -> closed);
            } catch (InterruptedException e) {
                // the session is closed
            } finally {
                expiry.complete(null);
            }
        });
        while (isEnding()) {
            if (expiry.isDone()) throw CommandException.error("mutex: session is expired");
            Thread.sleep(POLL_MILLIS);
        }
    }

    /** Returns whether the holder should begin to stop, because the key is gone or the lease may soon expire. */
    boolean isEnding() {
        return hasEndedAfter(ENDING_AFTER);
    }

    /** Returns whether the holder must stop at once. */
    boolean isOver() {
        return hasEndedAfter(OVER_AFTER);
    }

    private boolean hasEndedAfter(int tenths) {
        var age = Duration.ofNanos(System.nanoTime() - renewedNanos);
        return expiry.isDone() || age.compareTo(tenthOfTtl.multipliedBy(tenths)) >= 0;
    }

    /** Returns whether the process has got SIGTERM, SIGINT or SIGHUP. */
    boolean isInterrupted() {
        return interrupted;
    }

    /** Blocks until the session {@link #isEnding is ending}. */
    void awaitEnd() throws InterruptedException {
        while (!isEnding()) Thread.sleep(POLL_MILLIS);
    }

    /**
     * Returns the lock to hold while a command runs. An interrupted process waits for it before it revokes the lease.
     */
    Lock inUse() {
        return inUse;
    }

    private void revokeAndExit() {
        interrupted = true;
        inUse.lock();
        try (var own = new RpcClient(client.settings())) {
            var revoke = LeaseRevokeRequest.newBuilder().setID(lease).build();
            own.call(LeaseGrpc.getLeaseRevokeMethod(), revoke);
        } catch (RuntimeException e) {
            // the keys are deleted when the lease expires
        }
        if (!hasCommand) Runtime.getRuntime().halt(observerThread == null ? 1 : 0);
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
        var observer = observerThread;
        if (observer != null) observer.interrupt();
    }
}

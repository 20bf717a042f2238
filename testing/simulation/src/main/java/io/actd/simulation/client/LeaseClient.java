package io.actd.simulation.client;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.actd.protocol.api.LeaseGrantRequest;
import io.actd.protocol.api.LeaseGrantResponse;
import io.actd.protocol.api.LeaseKeepAliveRequest;
import io.actd.protocol.api.LeaseKeepAliveResponse;
import io.actd.protocol.api.LeaseRevokeRequest;
import io.actd.protocol.api.LeaseTimeToLiveRequest;
import io.actd.protocol.api.LeaseTimeToLiveResponse;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RangeResponse;
import io.actd.simulation.cluster.Host;
import io.actd.simulation.scheduler.RunQueue;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Holds one lease at a time. It grants a lease and attaches a private key to it, sometimes also a shared key. It keeps
 * the lease alive for a while, then revokes it or waits for it to expire.
 */
public final class LeaseClient {
    private static final long TIMEOUT_NANOS = 2_000_000_000L;
    private static final long THINK_NANOS = 2_000_000_000L;
    private static final long RETRY_NANOS = 100_000_000L;
    private static final long POLL_NANOS = 600_000_000L;
    /** A member may retry a keep-alive at the leader for the time T (spec OP-61). */
    private static final long MAX_KEEP_ALIVE_DELAY_NANOS = 7_000_000_000L;

    private static final int MAX_RENEWALS = 6;

    /**
     * The parts of the simulation that all lease clients share.
     *
     * @param stableSince supplies the time since which the same leader has led without faults
     * @param onViolation receives violated invariants
     */
    public record Context(
            List<Host> hosts,
            Recorder recorder,
            RunQueue queue,
            LeaseResponseChecker.Limits limits,
            LongSupplier stableSince,
            Consumer<String> onViolation) {
        /**
         * Creates a context with the limits that follow from these settings.
         *
         * @param drift the maximum clock drift, e.g. 0.01 for one percent
         */
        public static Context of(
                List<Host> hosts,
                Recorder recorder,
                RunQueue queue,
                double drift,
                long electionTimeoutNanos,
                long checkpointNanos,
                LongSupplier stableSince,
                Consumer<String> onViolation) {
            var limits = new LeaseResponseChecker.Limits(1 + drift, 1 - drift, electionTimeoutNanos, checkpointNanos);
            return new Context(hosts, recorder, queue, limits, stableSince, onViolation);
        }
    }

    private final int clientId;
    private final Context context;
    private final SplittableRandom random;
    private final SimulatedRpc rpc;
    private int granted;
    private int renewalsLeft;
    private boolean stopped;
    private @Nullable LeaseResponseChecker current;

    /**
     * Creates a stopped client.
     *
     * @param clientId distinguishes its operations and keys from those of other clients
     */
    public LeaseClient(int clientId, Context context, SplittableRandom random) {
        this.clientId = clientId;
        this.context = context;
        this.random = random;
        this.rpc = SimulatedRpc.of("l" + clientId, context.queue(), random.split());
    }

    /** Schedules the next grant. */
    public void start() {
        after(random.nextLong(THINK_NANOS), this::grant);
    }

    /** Grants no further lease, and releases the current one. */
    public void stop() {
        stopped = true;
    }

    /** Returns whether it holds no lease. */
    public boolean isIdle() {
        return current == null;
    }

    private void after(long nanos, Runnable next) {
        rpc.process().after(nanos, "lease", next);
    }

    /** Calls a random member; {@code onResult} also receives the call and return times. */
    private void send(Message request, TimedCallback onResult) {
        var host = context.hosts().get(random.nextInt(context.hosts().size()));
        long call = context.queue().now();
        rpc.call(host, request, TIMEOUT_NANOS, result -> {
            context.recorder().recordLeaseCall(clientId, host.name(), request, call, result);
            onResult.accept(result, call, context.queue().now());
        });
    }

    @FunctionalInterface
    private interface TimedCallback {
        void accept(CallResult result, long callNanos, long returnNanos);
    }

    private void report(String violation) {
        if (!violation.isEmpty()) context.onViolation().accept(violation);
    }

    // ---- granting

    private void grant() {
        if (stopped) return;
        granted++;
        long id = (clientId * 1000L + granted) * (random.nextInt(4) == 0 ? -1 : 1);
        long ttlSeconds = random.nextInt(4) == 0 ? 20 + random.nextInt(41) : random.nextInt(6);
        var request =
                LeaseGrantRequest.newBuilder().setID(id).setTTL(ttlSeconds).build();
        send(request, (result, call, returnNanos) -> {
            if (result instanceof CallResult.Success success
                    && success.response() instanceof LeaseGrantResponse response) {
                var key = "lease/" + clientId + "." + granted;
                var lease = new LeaseResponseChecker(id, key, response.getTTL(), context.limits(), call, returnNanos);
                context.recorder().recordExpirable(id);
                current = lease;
                renewalsLeft = random.nextInt(MAX_RENEWALS + 1);
                attach(lease);
            } else {
                start();
            }
        });
    }

    private void attach(LeaseResponseChecker lease) {
        put(lease, lease.key(), () -> {
            if (random.nextInt(3) == 0) put(lease, "k/" + (char) ('a' + random.nextInt(12)), () -> hold(lease));
            else hold(lease);
        });
    }

    private void put(LeaseResponseChecker lease, String key, Runnable next) {
        var request = PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(key))
                .setValue(ByteString.copyFromUtf8(
                        "l" + clientId + "." + granted + " " + key + (lease.isGone() ? " late" : "")))
                .setLease(lease.id())
                .build();
        send(request, (result, call, returnNanos) -> {
            if (isNotFound(result)) report(lease.checkGone(returnNanos));
            next.run();
        });
    }

    /** Checks that the lease stays gone: a keep-alive must not renew it, and no key can be attached to it. */
    private void checkStaysGone(LeaseResponseChecker lease) {
        keepAlive(lease, () -> {
            if (random.nextInt(3) == 0) put(lease, lease.key(), this::finishLease);
            else finishLease();
        });
    }

    private static boolean isNotFound(CallResult result) {
        return result instanceof CallResult.Failure failure && failure.error().code() == 5;
    }

    // ---- renewing

    private void hold(LeaseResponseChecker lease) {
        if (lease.isGone()) checkStaysGone(lease);
        else if (stopped || renewalsLeft-- <= 0) release(lease);
        else {
            long wait = lease.ttlNanos() / 5 + random.nextLong(lease.ttlNanos() / 2);
            after(Math.min(wait, 4_000_000_000L), () -> {
                if (random.nextInt(3) == 0) poll(lease, () -> keepAlive(lease, () -> hold(lease)));
                else keepAlive(lease, () -> hold(lease));
            });
        }
    }

    private void keepAlive(LeaseResponseChecker lease, Runnable next) {
        var request = LeaseKeepAliveRequest.newBuilder().setID(lease.id()).build();
        send(request, (result, call, returnNanos) -> {
            if (result instanceof CallResult.Success success
                    && success.response() instanceof LeaseKeepAliveResponse response)
                report(response.getTTL() > 0 ? lease.checkRenewed(call, returnNanos) : lease.checkGone(returnNanos));
            else lease.onRenewalAttempt(call + MAX_KEEP_ALIVE_DELAY_NANOS);
            after(random.nextLong(RETRY_NANOS), next);
        });
    }

    // ---- releasing

    private void release(LeaseResponseChecker lease) {
        boolean hurries = stopped && hasLongTtl(lease);
        if (!hurries && random.nextInt(4) != 0) {
            pollUntilGone(lease);
            return;
        }
        lease.onRevokeSent();
        send(LeaseRevokeRequest.newBuilder().setID(lease.id()).build(), (result, call, returnNanos) -> {
            if (result instanceof CallResult.Success || isNotFound(result)) {
                report(lease.checkGone(returnNanos));
                checkStaysGone(lease);
            } else if (hasLongTtl(lease)) {
                after(random.nextLong(RETRY_NANOS), () -> release(lease));
            } else {
                pollUntilGone(lease);
            }
        });
    }

    private void pollUntilGone(LeaseResponseChecker lease) {
        after(
                random.nextLong(POLL_NANOS),
                () -> poll(lease, () -> {
                    if (lease.isGone()) checkStaysGone(lease);
                    else if (stopped && hasLongTtl(lease)) release(lease);
                    else pollUntilGone(lease);
                }));
    }

    /** Returns whether the TTL is too long to wait for at the end of the simulation. */
    private static boolean hasLongTtl(LeaseResponseChecker lease) {
        return lease.ttlNanos() > 10_000_000_000L;
    }

    /** Requests the lease's remaining TTL or its key. A missing key proves nothing, because its put may have failed. */
    private void poll(LeaseResponseChecker lease, Runnable next) {
        boolean timeToLive = random.nextBoolean();
        Message request = timeToLive
                ? LeaseTimeToLiveRequest.newBuilder().setID(lease.id()).build()
                : RangeRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8(lease.key()))
                        .build();
        send(request, (result, call, returnNanos) -> {
            if (result instanceof CallResult.Success success)
                checkResponse(lease, success.response(), call, returnNanos);
            next.run();
        });
    }

    private void checkResponse(LeaseResponseChecker lease, Message response, long call, long returnNanos) {
        long stableSince = context.stableSince().getAsLong();
        if (response instanceof LeaseTimeToLiveResponse ttl) {
            if (ttl.getTTL() < 0) {
                report(lease.checkGone(returnNanos));
            } else {
                report(lease.checkAlive(call, stableSince));
                report(lease.checkRemainingTtl(ttl.getTTL(), call, returnNanos, stableSince));
            }
        } else if (response instanceof RangeResponse range && range.getCount() > 0) {
            report(lease.checkAlive(call, stableSince));
        }
    }

    private void finishLease() {
        var lease = current;
        if (lease != null) context.recorder().recordLease(lease.history());
        current = null;
        start();
    }
}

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
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RangeResponse;
import io.actd.requests.GrpcStatus;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Holds one lease at a time. It grants a lease and attaches a private key to it, sometimes also a shared key. It keeps
 * the lease alive for a while, then revokes it or waits for it to expire.
 */
public final class LeaseClient extends Client {
    private static final long THINK_NANOS = 2_000_000_000L;
    private static final long RETRY_NANOS = 100_000_000L;
    private static final long POLL_NANOS = 600_000_000L;
    /** A member may retry a keep-alive at the leader for the time T (spec OP-61). */
    private static final long MAX_KEEP_ALIVE_DELAY_NANOS = 7_000_000_000L;

    private static final int MAX_RENEWALS = 6;

    private final LeaseResponseChecker.Limits limits;
    private final LongSupplier stableSinceNanos;
    private int granted;
    private int renewalsLeft;
    private @Nullable LeaseResponseChecker current;

    /**
     * Creates a client that releases its lease when it is stopped.
     *
     * @param drift the maximum clock drift, e.g. 0.01 for one percent
     * @param stableSinceNanos supplies the time since which the same leader has led without faults
     */
    public LeaseClient(Context context, double drift, LongSupplier stableSinceNanos) {
        super(context, THINK_NANOS);
        var config = context.hosts().getFirst().config();
        this.limits = new LeaseResponseChecker.Limits(
                1 + drift,
                1 - drift,
                config.electionTimeout().toNanos(),
                config.leaseCheckpointInterval().toNanos());
        this.stableSinceNanos = stableSinceNanos;
    }

    @Override
    public boolean isIdle() {
        return current == null && super.isIdle();
    }

    private long now() {
        return context.queue().now();
    }

    // ---- granting

    @Override
    void runRound() {
        granted++;
        long id = (clientId * 1000L + granted) * (random.nextInt(4) == 0 ? -1 : 1);
        long ttlSeconds = random.nextInt(4) == 0 ? 20 + random.nextInt(41) : random.nextInt(6);
        var request =
                LeaseGrantRequest.newBuilder().setID(id).setTTL(ttlSeconds).build();
        send(request, call -> {
            if (call.result() instanceof CallResult.Success(LeaseGrantResponse response)) {
                var key = "lease/" + clientId + "." + granted;
                var lease = new LeaseResponseChecker(id, key, response.getTTL(), limits, call.startNanos(), now());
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
        putKey(lease, lease.key(), () -> {
            if (random.nextInt(3) == 0) putKey(lease, "k/" + (char) ('a' + random.nextInt(12)), () -> hold(lease));
            else hold(lease);
        });
    }

    private void putKey(LeaseResponseChecker lease, String key, Runnable next) {
        var value = "l" + clientId + "." + granted + " " + key + (lease.isGone() ? " late" : "");
        var request = put(key, value).setLease(lease.id()).build();
        send(request, call -> {
            if (isNotFound(call)) report(lease.checkGone(now()));
            next.run();
        });
    }

    /** Checks that the lease stays gone: a keep-alive must not renew it, and no key can be attached to it. */
    private void checkStaysGone(LeaseResponseChecker lease) {
        keepAlive(lease, () -> {
            if (random.nextInt(3) == 0) putKey(lease, lease.key(), this::finishLease);
            else finishLease();
        });
    }

    private static boolean isNotFound(Call call) {
        return call.result() instanceof CallResult.Failure(var status) && status.code() == GrpcStatus.NOT_FOUND;
    }

    // ---- renewing

    private void hold(LeaseResponseChecker lease) {
        if (lease.isGone()) {
            checkStaysGone(lease);
        } else if (isStopped() || renewalsLeft-- <= 0) {
            release(lease);
        } else {
            long wait = lease.ttlNanos() / 5 + random.nextLong(lease.ttlNanos() / 2);
            after(Math.min(wait, 4_000_000_000L), () -> {
                if (random.nextInt(3) == 0) poll(lease, () -> keepAlive(lease, () -> hold(lease)));
                else keepAlive(lease, () -> hold(lease));
            });
        }
    }

    private void keepAlive(LeaseResponseChecker lease, Runnable next) {
        var request = LeaseKeepAliveRequest.newBuilder().setID(lease.id()).build();
        long firstNanos = now();
        send(request, call -> {
            // A member may have forwarded an earlier attempt before it refused it, and the network may delay that one.
            if (call.startNanos() > firstNanos) lease.onRenewalAttempt(call.startNanos() + MAX_KEEP_ALIVE_DELAY_NANOS);
            if (call.result() instanceof CallResult.Success(LeaseKeepAliveResponse response)) {
                report(response.getTTL() > 0 ? lease.checkRenewed(call.startNanos(), now()) : lease.checkGone(now()));
            } else {
                lease.onRenewalAttempt(call.startNanos() + MAX_KEEP_ALIVE_DELAY_NANOS);
            }
            after(random.nextLong(RETRY_NANOS), next);
        });
    }

    // ---- releasing

    private void release(LeaseResponseChecker lease) {
        boolean hurries = isStopped() && hasLongTtl(lease);
        if (!hurries && random.nextInt(4) != 0) {
            pollUntilGone(lease);
            return;
        }
        lease.onRevokeSent();
        send(LeaseRevokeRequest.newBuilder().setID(lease.id()).build(), call -> {
            if (call.succeeded() || isNotFound(call)) {
                report(lease.checkGone(now()));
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
                    else if (isStopped() && hasLongTtl(lease)) release(lease);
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
        send(request, call -> {
            if (call.result() instanceof CallResult.Success success) {
                checkResponse(lease, success.response(), call.startNanos(), now());
            }
            next.run();
        });
    }

    private void checkResponse(LeaseResponseChecker lease, Message response, long call, long returnNanos) {
        long stableSince = stableSinceNanos.getAsLong();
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

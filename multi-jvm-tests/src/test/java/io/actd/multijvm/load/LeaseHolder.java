package io.actd.multijvm.load;

import com.google.protobuf.ByteString;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.LeaseGrantRequest;
import io.actd.protocol.api.LeaseGrpc;
import io.actd.protocol.api.LeaseKeepAliveRequest;
import io.actd.protocol.api.LeaseKeepAliveResponse;
import io.actd.protocol.api.PutRequest;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/** Grants a lease with a key, keeps it alive for a while, lets it expire, and begins again with a new lease. */
final class LeaseHolder {
    private static final int TTL_SECONDS = 2;
    private static final int SHORTEST_SECONDS = 2;
    private static final int DIFFERENT_TTLS = 3;
    private static final int RENEWALS = 3;
    private static final Duration BETWEEN_RENEWALS = Duration.ofMillis(600);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(20);
    private static final long IDS_PER_CLIENT = 1_000_000;

    private final RecordingClient client;
    private final LeaseRecorder leaseRecorder;
    private final BooleanSupplier stopped;
    private long next;

    LeaseHolder(RecordingClient client, LeaseRecorder leaseRecorder, BooleanSupplier stopped) {
        this.client = client;
        this.leaseRecorder = leaseRecorder;
        this.stopped = stopped;
        this.next = (client.number() + 1) * IDS_PER_CLIENT;
    }

    /** Holds one lease. Always returns true, because this method fails over by itself. */
    boolean holdOneLease() {
        long lease = next++;
        if (!grant(lease, TTL_SECONDS)) {
            client.failOver();
            return true;
        }
        putKey(lease);
        for (int i = 0; i < RENEWALS && !stopped.getAsBoolean(); i++) {
            pause();
            renew(lease);
        }
        return true;
    }

    /** Grants this many leases of two to four seconds, each with a key, and renews none. */
    void grantWithoutRenewal(int count) {
        try (client) {
            for (int i = 0; i < count && !stopped.getAsBoolean(); i++) {
                long lease = next++;
                if (grant(lease, SHORTEST_SECONDS + i % DIFFERENT_TTLS)) {
                    putKey(lease);
                } else {
                    client.failOver();
                }
            }
        }
    }

    private void putKey(long lease) {
        PutRequest put = PutRequest.newBuilder()
                .setKey(LeaseRecorder.key(lease))
                .setValue(ByteString.copyFromUtf8("held by " + client.number() + " as " + lease))
                .setLease(lease)
                .build();
        if (!client.call(KVGrpc.getPutMethod(), put).isKnown()) {
            client.failOver();
        }
    }

    private boolean grant(long lease, int ttlSeconds) {
        client.recorder().granted(lease);
        long sent = System.nanoTime();
        try {
            client.connection()
                    .call(
                            LeaseGrpc.getLeaseGrantMethod(),
                            LeaseGrantRequest.newBuilder()
                                    .setID(lease)
                                    .setTTL(ttlSeconds)
                                    .build());
            leaseRecorder.record(LeaseObservations.granted(lease, ttlSeconds, sent, System.nanoTime()));
            return true;
        } catch (StatusRuntimeException unknownAndNeverUsed) {
            return false;
        }
    }

    private void renew(long lease) {
        LeaseObservations observations = leaseRecorder.observationsOf(lease);
        if (observations.isRejected()) {
            return;
        }
        long sent = System.nanoTime();
        try {
            LeaseKeepAliveResponse response = client.connection()
                    .first(
                            LeaseGrpc.getLeaseKeepAliveMethod(),
                            LeaseKeepAliveRequest.newBuilder().setID(lease).build());
            long now = System.nanoTime();
            leaseRecorder.record(response.getTTL() > 0 ? observations.renewed(sent, now) : observations.rejected(now));
        } catch (StatusRuntimeException unknown) {
            leaseRecorder.record(observations.tried(System.nanoTime()));
            client.failOver();
        }
    }

    private void pause() {
        long until = System.nanoTime() + BETWEEN_RENEWALS.toNanos();
        while (System.nanoTime() < until && !stopped.getAsBoolean()) {
            LockSupport.parkNanos(POLL_INTERVAL.toNanos());
        }
    }
}

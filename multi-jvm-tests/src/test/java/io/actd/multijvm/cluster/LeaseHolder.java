package io.actd.multijvm.cluster;

import io.actd.multijvm.client.Await;
import io.actd.multijvm.client.EtcdClient;
import io.actd.multijvm.cluster.LeaseRecorder.Lease;
import io.actd.protocol.api.LeaseGrantRequest;
import io.actd.protocol.api.LeaseGrpc;
import io.actd.protocol.api.LeaseKeepAliveRequest;
import io.actd.protocol.api.LeaseTimeToLiveRequest;
import io.actd.protocol.api.PutRequest;
import io.actd.testkit.check.LeaseExpiryChecker;
import io.actd.testkit.check.LeaseHistory;
import io.actd.testkit.check.LeaseHistory.Renewal;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/** Grants a lease with a key, keeps it alive for a while, lets it expire, and begins again with a new lease. */
final class LeaseHolder {
    private static final int MIN_TTL_SECONDS = 2;
    private static final int DIFFERENT_TTLS = 3;
    private static final Duration BETWEEN_RENEWALS = Duration.ofMillis(600);
    private static final Duration ELECTION_TIMEOUT = Duration.ofSeconds(1);
    private static final long IDS_PER_CLIENT = 1_000_000;

    private final RecordingClient client;
    private final LeaseRecorder leases;
    private final BooleanSupplier stopped;
    private long nextId;

    /** @param stopped ends the renewals, because a test then only waits until all leases have expired */
    LeaseHolder(RecordingClient client, LeaseRecorder leases, BooleanSupplier stopped) {
        this.client = client;
        this.leases = leases;
        this.stopped = stopped;
        this.nextId = (client.number() + 1) * IDS_PER_CLIENT;
    }

    /**
     * Holds a lease of two to four seconds for this many renewals. Returns false if the outcome of its grant is
     * unknown.
     */
    boolean holdOneLease(int renewals) {
        return hold(renewals).isPresent();
    }

    /** Like {@link #holdOneLease} with one renewal, and then checks that the lease expires in time. */
    boolean checkOneExpiry() {
        var held = hold(1);
        held.ifPresent(this::awaitExpiry);
        return held.isPresent();
    }

    private Optional<Lease> hold(int renewals) {
        var lease = new Lease(nextId, MIN_TTL_SECONDS + (int) (nextId++ % DIFFERENT_TTLS));
        if (!grant(lease)) return Optional.empty();
        var put = PutRequest.newBuilder()
                .setKey(EtcdClient.bytes(lease.key()))
                .setValue(EtcdClient.bytes("held by " + client.number() + " as " + lease.id))
                .setLease(lease.id);
        if (!client.call(put.build()).isKnown()) client.failOver();
        for (int i = 0; i < renewals && lease.notFoundNanos == LeaseHistory.NEVER; i++) {
            Await.elapse(BETWEEN_RENEWALS);
            if (stopped.getAsBoolean()) break;
            renew(lease);
        }
        return Optional.of(lease);
    }

    private void awaitExpiry(Lease lease) {
        var checker =
                new LeaseExpiryChecker(Duration.ofSeconds(lease.ttlSeconds), ELECTION_TIMEOUT, lease.unknownKeepAlives);
        var request = LeaseTimeToLiveRequest.newBuilder().setID(lease.id).build();
        while (!stopped.getAsBoolean()) {
            Await.elapse(LeaseExpiryChecker.PAUSE);
            boolean endsRound = checker.isOverdue(System.nanoTime()) && write();
            try {
                var response = client.connection().call(LeaseGrpc.getLeaseTimeToLiveMethod(), request);
                if (response.getTTL() < 0) {
                    leases.overdueRounds.add(checker.rounds());
                    return;
                }
                var violation = checker.check(
                        response.getHeader().getRaftTerm(), response.getTTL(), System.nanoTime(), endsRound);
                if (!violation.isEmpty()) {
                    leases.violations.add(violation + ": lease " + lease.id);
                    return;
                }
            } catch (StatusRuntimeException noLeader) {
                client.failOver();
            }
        }
    }

    private boolean write() {
        var put = PutRequest.newBuilder()
                .setKey(EtcdClient.bytes("overdue"))
                .setValue(EtcdClient.bytes(client.number() + " at " + System.nanoTime()));
        return client.call(put.build()) == CallOutcome.SUCCEEDED;
    }

    private boolean grant(Lease lease) {
        client.recorder().granted(lease.id);
        var request = LeaseGrantRequest.newBuilder().setID(lease.id).setTTL(lease.ttlSeconds);
        long sent = System.nanoTime();
        try {
            client.connection().call(LeaseGrpc.getLeaseGrantMethod(), request.build());
        } catch (StatusRuntimeException unknownAndNeverUsed) {
            return false;
        }
        lease.renewals.add(new Renewal(sent, System.nanoTime()));
        leases.add(lease);
        return true;
    }

    private void renew(Lease lease) {
        var request = LeaseKeepAliveRequest.newBuilder().setID(lease.id).build();
        long sent = System.nanoTime();
        try {
            var response = client.connection().first(LeaseGrpc.getLeaseKeepAliveMethod(), request);
            if (response.getTTL() > 0) lease.renewals.add(new Renewal(sent, System.nanoTime()));
            else lease.notFoundNanos = System.nanoTime();
        } catch (StatusRuntimeException unknown) {
            lease.unknownKeepAlives++;
            client.failOver();
        }
    }
}

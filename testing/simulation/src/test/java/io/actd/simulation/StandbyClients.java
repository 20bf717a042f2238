package io.actd.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.actd.actors.member.MemberApi;
import io.actd.protocol.api.CompactionRequest;
import io.actd.protocol.api.LeaseGrantRequest;
import io.actd.protocol.api.LeaseGrantResponse;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.PutResponse;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RangeResponse;
import io.actd.protocol.lock.LockRequest;
import io.actd.protocol.lock.LockResponse;
import io.actd.protocol.lock.UnlockRequest;
import io.actd.simulation.cluster.Host;
import io.actd.simulation.cluster.RpcRequest;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Clients of a source and of its standby, which check the responses. Each Put has a key of its own, so a key with a
 * second version was sent twice.
 */
final class StandbyClients {
    private static final long MEAN_PAUSE_NANOS = 100_000_000L;
    private static final long LOCK_NANOS = 200_000_000L;
    private static final long LEASE_SECONDS = 3600;

    /** The revisions of the acknowledged Puts. */
    private final Map<ByteString, Long> written = new LinkedHashMap<>();

    private final List<Long> leases = new ArrayList<>();
    private final StandbyClusters clusters;
    private long keys;
    private long acknowledgedRevision;
    private @Nullable ByteString lockHolder;
    private boolean runs = true;

    long forwardedPuts;
    long forwardedLocks;
    long failedPuts;

    StandbyClients(StandbyClusters clusters) {
        this.clusters = clusters;
    }

    /** Sends requests to these hosts until {@link #stop}, without waiting for the responses. */
    void start(List<Host> hosts) {
        clusters.operator.after(clusters.random.nextLong(2 * MEAN_PAUSE_NANOS), "client", () -> {
            if (!runs) return;
            var host = clusters.anyOf(hosts);
            int kind = clusters.random.nextInt(200);
            if (kind == 0) compact(host);
            else if (kind < 15) lock(host);
            else if (kind < 60 && clusters.standby.contains(host)) read(host);
            else put(host);
            start(hosts);
        });
    }

    void stop() {
        runs = false;
    }

    private boolean isForwardedBy(Host host) {
        return clusters.standby.contains(host) && clusters.promotedRevision == 0;
    }

    void put(Host host) {
        var key = ByteString.copyFromUtf8("key/" + keys++);
        var put = PutRequest.newBuilder().setKey(key).setValue(key).build();
        var member = host.api();
        clusters.send(host, RpcRequest.of(put)).whenComplete((response, failure) -> {
            if (failure != null) {
                failedPuts++;
                return;
            }
            var header = ((PutResponse) response).getHeader();
            written.put(key, header.getRevision());
            acknowledgedRevision = Math.max(acknowledgedRevision, header.getRevision());
            check(Objects.requireNonNull(member).state().store().index().historyOf(key) != null, "it lacks its Put");
            check(header.getClusterId() == member.clusterId(), "a response has the ID of the other cluster");
            if (isForwardedBy(host)) forwardedPuts++;
        });
    }

    private void read(Host host) {
        long acknowledged = acknowledgedRevision;
        var range =
                RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("any")).build();
        clusters.send(host, RpcRequest.of(range))
                .thenAccept(response -> check(
                        ((RangeResponse) response).getHeader().getRevision() >= acknowledged,
                        "a linearizable read of the standby is stale"));
    }

    /** Compacts a little behind, which a standby survives only if it does not lag. */
    private void compact(Host host) {
        long revision = Math.max(1, acknowledgedRevision - clusters.random.nextInt(300));
        clusters.send(
                host,
                RpcRequest.of(
                        CompactionRequest.newBuilder().setRevision(revision).build()));
    }

    /** A call that fails may leave its key in the queue for good, so the name of the lock changes now and then. */
    private void lock(Host host) {
        var name = ByteString.copyFromUtf8("lock" + clusters.queue.now() / 3_000_000_000L);
        var member = host.api();
        var grant = LeaseGrantRequest.newBuilder().setTTL(LEASE_SECONDS).build();
        clusters.send(host, RpcRequest.of(grant))
                .thenCompose(granted -> {
                    long lease = ((LeaseGrantResponse) granted).getID();
                    leases.add(lease);
                    check(Objects.requireNonNull(member).state().leases().exists(lease), "it lacks its lease");
                    var lock = LockRequest.newBuilder().setName(name).setLease(lease);
                    return clusters.send(host, RpcRequest.of(lock.build()));
                })
                .thenAccept(locked -> hold(host, name, ((LockResponse) locked).getKey()));
    }

    private void hold(Host host, ByteString name, ByteString key) {
        check(
                lockHolder == null || !lockHolder.startsWith(name.concat(ByteString.copyFromUtf8("/"))),
                "a lock has two holders");
        lockHolder = key;
        if (isForwardedBy(host)) forwardedLocks++;
        clusters.operator.after(LOCK_NANOS, "unlock", () -> {
            if (key.equals(lockHolder)) lockHolder = null;
            clusters.send(
                    host, RpcRequest.of(UnlockRequest.newBuilder().setKey(key).build()));
        });
    }

    private void check(boolean holds, String violation) {
        if (!holds) clusters.violations.add(violation);
    }

    /** Checks that a member has all that either side has acknowledged, and nothing twice. */
    void assertStoredIn(MemberApi member) {
        var store = member.state().store();
        written.forEach((key, revision) -> {
            var stored = store.get(key);
            assertNotNull(stored, () -> key.toStringUtf8() + " is lost");
            assertEquals(revision, stored.getModRevision());
        });
        for (long number = 0; number < keys; number++) {
            var stored = store.get(ByteString.copyFromUtf8("key/" + number));
            assertTrue(stored == null || stored.getVersion() == 1, () -> "a Put was applied twice: " + stored);
        }
        leases.forEach(lease -> assertTrue(member.state().leases().exists(lease), "a lease is lost"));
    }
}

package io.actd.persistence.state;

import com.google.protobuf.ByteString;
import io.actd.persistence.mvcc.KeyRange;
import io.actd.persistence.mvcc.MvccStore;
import io.actd.persistence.mvcc.RevisionEvents;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Feature;
import io.actd.protocol.api.LeaseCheckpoint;
import io.actd.protocol.api.LeaseCheckpointRequest;
import io.actd.protocol.api.LeaseCheckpointResponse;
import io.actd.protocol.api.LeaseGrantRequest;
import io.actd.protocol.api.LeaseGrantResponse;
import io.actd.protocol.api.LeaseRevokeRequest;
import io.actd.protocol.api.LeaseRevokeResponse;
import java.util.ArrayList;
import java.util.List;

/** Executes lease commands (spec leases.md). */
final class LeaseExecutor {
    /** Spec L-2. */
    static final long MAX_TTL_SECONDS = 9_000_000_000L;

    private final MvccStore store;
    private final LeaseTable leases;
    private final ResponseHeaders headers;
    private final MembershipView cluster;
    private final long localMinTtlSeconds;

    /**
     * Creates the executor.
     *
     * @param localMinTtlSeconds the minimum that applies until the cluster carries limits in the log
     */
    LeaseExecutor(
            MvccStore store,
            LeaseTable leases,
            ResponseHeaders headers,
            MembershipView cluster,
            long localMinTtlSeconds) {
        this.store = store;
        this.leases = leases;
        this.headers = headers;
        this.cluster = cluster;
        this.localMinTtlSeconds = localMinTtlSeconds;
    }

    /** The proposer chose the id and the TTL (spec L-2). Id 0 means no lease and cannot be granted. */
    CommandResult grant(LeaseGrantRequest request, long requestId) {
        long leaseId = request.getID();
        if (leaseId == 0) return CommandResult.failure(EtcdError.LEASE_NOT_FOUND);
        if (request.getTTL() > MAX_TTL_SECONDS) return CommandResult.failure(EtcdError.LEASE_TTL_TOO_LARGE);
        if (leases.exists(leaseId)) return CommandResult.failure(EtcdError.LEASE_EXISTS);
        long ttlSeconds = Math.max(cluster.allows(Feature.EXTENSIONS) ? 1 : localMinTtlSeconds, request.getTTL());
        // A grant ID that equals the lease ID would mark the lease as implicit.
        long grantId = cluster.allows(Feature.EXTENSIONS) && requestId != leaseId ? requestId : 0;
        leases.grant(leaseId, ttlSeconds, grantId);
        var response = LeaseGrantResponse.newBuilder()
                .setHeader(headers.at(store.revision()))
                .setID(leaseId)
                .setTTL(ttlSeconds);
        return CommandResult.success(response.build()).with(new LeaseChange.Granted(leaseId, ttlSeconds, grantId));
    }

    /** Deletes the keys at one revision in ascending order, then the lease (spec L-4, R-10). */
    CommandResult revoke(LeaseRevokeRequest request, List<Long> grantIds) {
        long leaseId = request.getID();
        if (!exists(leaseId, grantIds, 0)) return CommandResult.failure(EtcdError.LEASE_NOT_FOUND);
        var keys = leases.keysOf(leaseId);
        RevisionEvents events = null;
        if (keys.iterator().hasNext()) {
            var txn = store.write();
            for (ByteString key : keys) {
                txn.delete(KeyRange.of(key, ByteString.EMPTY));
                leases.detach(key);
            }
            events = KvExecutor.commit(txn);
        }
        leases.remove(leaseId);
        var response = LeaseRevokeResponse.newBuilder().setHeader(headers.at(store.revision()));
        return CommandResult.success(response.build(), events).with(new LeaseChange.Revoked(leaseId));
    }

    /** Skips unknown leases, which were revoked while the checkpoint was in flight. */
    CommandResult checkpoint(LeaseCheckpointRequest request, List<Long> grantIds) {
        var changes = new ArrayList<LeaseChange>();
        for (int i = 0; i < request.getCheckpointsCount(); i++) {
            LeaseCheckpoint checkpoint = request.getCheckpoints(i);
            if (exists(checkpoint.getID(), grantIds, i)
                    && leases.checkpoint(checkpoint.getID(), checkpoint.getRemainingTTL())) {
                changes.add(new LeaseChange.Checkpointed(checkpoint.getID(), checkpoint.getRemainingTTL()));
            }
        }
        var response = LeaseCheckpointResponse.newBuilder().setHeader(headers.at(store.revision()));
        return CommandResult.success(response.build()).with(List.copyOf(changes));
    }

    /**
     * Returns whether the lease exists and is the one that the command refers to. A client may revoke a lease and grant
     * the same ID again while the leader's expiry or checkpoint of the old lease is still being proposed.
     */
    private boolean exists(long leaseId, List<Long> grantIds, int position) {
        var lease = leases.find(leaseId);
        return lease != null && (grantIds.isEmpty() || grantIds.get(position) == lease.grantId());
    }
}

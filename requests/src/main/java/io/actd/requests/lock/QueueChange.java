package io.actd.requests.lock;

import com.google.protobuf.ByteString;
import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Feature;
import io.actd.protocol.api.DeleteRangeRequest;
import io.actd.protocol.api.DeleteRangeResponse;
import io.actd.protocol.api.TxnResponse;
import io.actd.protocol.election.CampaignRequest;
import io.actd.protocol.election.CampaignResponse;
import io.actd.protocol.election.LeaderKey;
import io.actd.protocol.election.ProclaimRequest;
import io.actd.protocol.election.ProclaimResponse;
import io.actd.protocol.election.ResignRequest;
import io.actd.protocol.election.ResignResponse;
import io.actd.protocol.lock.LockRequest;
import io.actd.protocol.lock.LockResponse;
import io.actd.protocol.lock.UnlockRequest;
import io.actd.protocol.lock.UnlockResponse;
import io.actd.requests.Call;
import io.actd.requests.Procedure;
import io.actd.statemachine.kv.DeleteRange;
import io.actd.statemachine.kv.Txn;
import io.actd.statemachine.operation.Operation;
import io.actd.statemachine.operation.Operation.RequestLimits;
import io.actd.statemachine.operation.Permissions;
import io.actd.statemachine.operation.State;
import java.util.concurrent.CompletionStage;

/**
 * A change to the queue of a lock or an election. It consists of commands, each of which is validated and has its own
 * cost.
 */
public interface QueueChange extends Procedure, Operation.Simple {

    /**
     * Returns the policy of a request that puts a key into a queue, which is idempotent only with a lease. Without a
     * lease, each attempt is granted a new one.
     */
    private static Policy putsKey(long lease) {
        var idempotence = lease == 0 ? Idempotence.NONE : Idempotence.IDEMPOTENT;
        return Policy.write(Priority.LEASE, Kind.LOCK, Feature.ETCD, BlockedBy.ANY_ALARM, idempotence);
    }

    private static Policy deletesKey() {
        return Policy.write(Priority.LEASE, Kind.LOCK, Feature.ETCD, BlockedBy.CORRUPT, Idempotence.IDEMPOTENT);
    }

    /**
     * Requires the permissions to read the queue and to write the caller's key. The command that puts the key also
     * checks the other keys of the lease.
     */
    private static void requireQueueAccess(Permissions caller, ByteString name, long lease) {
        caller.requireRead(WaitQueues.keyRange(name));
        caller.requireWrite(KeyRange.of(WaitQueues.key(name, lease), ByteString.EMPTY));
    }

    private static void requireLeader(boolean present, LeaderKey leader) {
        if (!present) throw WaitQueues.failure("\"leader\" field must be provided");
        EtcdError.KEY_NOT_PROVIDED.throwIf(leader.getKey().isEmpty());
    }

    /** Waits until the caller holds the lock (spec LK-1 to LK-8). */
    record Lock(LockRequest request) implements QueueChange {

        @Override
        public Policy policy() {
            return putsKey(request.getLease());
        }

        @Override
        public void authorize(Permissions caller, State state) {
            requireQueueAccess(caller, request.getName(), request.getLease());
        }

        @Override
        public CompletionStage<LockResponse> execute(Call call) {
            return LockWaiter.await(request.getName(), request.getLease(), null, call)
                    .thenApply(acquired -> LockResponse.newBuilder()
                            .setHeader(acquired.header())
                            .setKey(acquired.entry().key())
                            .build());
        }
    }

    /** Any caller that knows the key and may write it can unlock it (spec LK-9). */
    record Unlock(UnlockRequest request) implements Procedure, Operation.Delegating {
        @Override
        public Policy policy() {
            return deletesKey();
        }

        @Override
        public CompletionStage<UnlockResponse> execute(Call call) {
            return call.execute(delegate(), DeleteRangeResponse.class).thenApply(deleted -> UnlockResponse.newBuilder()
                    .setHeader(deleted.getHeader())
                    .build());
        }

        @Override
        public Operation delegate() {
            return new DeleteRange(
                    DeleteRangeRequest.newBuilder().setKey(request.getKey()).build());
        }
    }

    /** Waits until the caller is the leader. */
    record Campaign(CampaignRequest request) implements QueueChange {

        @Override
        public Policy policy() {
            return putsKey(request.getLease());
        }

        @Override
        public void authorize(Permissions caller, State state) {
            requireQueueAccess(caller, request.getName(), request.getLease());
        }

        @Override
        public CompletionStage<CampaignResponse> execute(Call call) {
            return LockWaiter.await(request.getName(), request.getLease(), request.getValue(), call)
                    .thenApply(acquired -> {
                        var entry = acquired.entry();
                        var leader = LeaderKey.newBuilder()
                                .setName(request.getName())
                                .setKey(entry.key())
                                .setRev(entry.createRevision())
                                .setLease(entry.lease());
                        return CampaignResponse.newBuilder()
                                .setHeader(entry.header())
                                .setLeader(leader)
                                .build();
                    });
        }
    }

    /** Changes the leader's value (spec EL-4). */
    record Proclaim(ProclaimRequest request) implements QueueChange {

        @Override
        public Policy policy() {
            return putsKey(request.getLeader().getLease());
        }

        @Override
        public void validate(RequestLimits limits) {
            requireLeader(request.hasLeader(), request.getLeader());
        }

        @Override
        public void authorize(Permissions caller, State state) {
            put(0).authorize(caller, state);
        }

        @Override
        public CompletionStage<ProclaimResponse> execute(Call call) {
            return WaitQueues.withLease(
                            request.getLeader().getLease(), call, lease -> WaitQueues.proclaim(put(lease), call))
                    .thenApply(header ->
                            ProclaimResponse.newBuilder().setHeader(header).build());
        }

        private Txn put(long lease) {
            var leader = request.getLeader();
            return WaitQueues.putIfCreatedAt(leader.getRev(), leader.getKey(), request.getValue(), lease);
        }
    }

    /** Deletes the leader's key (spec EL-7). */
    record Resign(ResignRequest request) implements Procedure, Operation.Delegating {

        @Override
        public Policy policy() {
            return deletesKey();
        }

        @Override
        public void validate(RequestLimits limits) {
            requireLeader(request.hasLeader(), request.getLeader());
        }

        @Override
        public CompletionStage<ResignResponse> execute(Call call) {
            return call.execute(delegate(), TxnResponse.class).thenApply(deleted -> ResignResponse.newBuilder()
                    .setHeader(deleted.getHeader())
                    .build());
        }

        @Override
        public Operation delegate() {
            return WaitQueues.deleteIfCreatedAt(
                    request.getLeader().getRev(), request.getLeader().getKey());
        }
    }
}

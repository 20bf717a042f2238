package io.actd.requests.lock;

import com.google.protobuf.ByteString;
import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.persistence.mvcc.index.ReadRevision;
import io.actd.persistence.mvcc.read.RangeSelection;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.Compare;
import io.actd.protocol.api.DeleteRangeRequest;
import io.actd.protocol.api.LeaseGrantRequest;
import io.actd.protocol.api.LeaseGrantResponse;
import io.actd.protocol.api.LeaseRevokeRequest;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.RequestOp;
import io.actd.protocol.api.ResponseHeader;
import io.actd.protocol.api.TxnRequest;
import io.actd.protocol.api.TxnResponse;
import io.actd.protocol.api.WatchResponse;
import io.actd.requests.Call;
import io.actd.requests.GrpcStatus;
import io.actd.requests.RpcException;
import io.actd.statemachine.kv.Txn;
import io.actd.statemachine.lease.LeaseGrant;
import io.actd.statemachine.lease.LeaseRevoke;
import io.actd.statemachine.operation.AuthInfo;
import io.actd.statemachine.operation.State;
import java.util.concurrent.CompletionStage;
import java.util.function.LongFunction;

/** The keys and the commands of the queues behind locks and elections. */
final class WaitQueues {
    /** TTL of a lease that the server grants on the caller's behalf (spec LK-2). */
    private static final long LEASE_TTL_SECONDS = 60;

    private static final long SHORT_QUEUE_BYTES = 64L * RangeSelection.MIN_KEY_BYTES;

    private WaitQueues() {}

    /**
     * Returns whether the member rejected or dropped the watch. After a compaction, by contrast, the caller reads again
     * and continues.
     */
    static boolean isRejected(WatchResponse response) {
        return response.getCanceled() && response.getCompactRevision() == 0;
    }

    /** Returns the range of all keys under a name, including those that were not written by a lock (spec LK-10). */
    static KeyRange keyRange(ByteString name) {
        return KeyRange.of(name.concat(ByteString.copyFromUtf8("/")), name.concat(ByteString.copyFromUtf8("0")));
    }

    /** Returns whether the queue may be searched on any thread. Any number of keys may lie under a name. */
    static boolean isShort(ByteString name, State state) {
        var now = ReadRevision.of(state.store().revision());
        var cost = state.store().reader().readCost(keyRange(name), now, 0, SHORT_QUEUE_BYTES, false);
        return cost.bytes() <= SHORT_QUEUE_BYTES;
    }

    /** Returns the key of a waiter: the name, a slash, and the lease ID in hexadecimal (spec LK-1). */
    static ByteString key(ByteString name, long leaseId) {
        return keyRange(name).key().concat(ByteString.copyFromUtf8(Long.toString(leaseId, 16)));
    }

    /** Returns the error for a watch that {@link #isRejected}. A denial has the same text as that of a new call. */
    static RpcException failure(WatchResponse rejected) {
        var denied = EtcdError.PERMISSION_DENIED.text();
        return failure(rejected.getCancelReason().endsWith(denied) ? denied : rejected.getCancelReason());
    }

    static RpcException failure(String text) {
        return new RpcException(new GrpcStatus(GrpcStatus.UNKNOWN, text));
    }

    /**
     * Runs a write with the given lease. If that is 0, it grants a lease, and revokes it again if the write is
     * rejected.
     */
    static <T> CompletionStage<T> withLease(long leaseId, Call call, LongFunction<CompletionStage<T>> write) {
        if (leaseId != 0) return write.apply(leaseId);
        var user = call.permissions().identity();
        var grant = new LeaseGrant(
                LeaseGrantRequest.newBuilder().setTTL(LEASE_TTL_SECONDS).build());
        return call.execute(grant, LeaseGrantResponse.class).thenCompose(lease -> write.apply(lease.getID())
                .exceptionallyCompose(failure -> revoke(lease.getID(), user, call, RpcException.of(failure))));
    }

    private static <T> CompletionStage<T> revoke(long leaseId, AuthInfo user, Call call, RpcException failure) {
        if (failure.status().code() == EtcdError.TIMEOUT.code() || failure.is(EtcdError.DEADLINE_EXCEEDED)) {
            throw failure; // the write may still be applied
        }
        var revoke =
                new LeaseRevoke(LeaseRevokeRequest.newBuilder().setID(leaseId).build());
        return call.cleanUp(user, revoke).handle((revoked, ignored) -> {
            throw failure;
        });
    }

    static CompletionStage<ResponseHeader> proclaim(Txn put, Call call) {
        return call.execute(put, TxnResponse.class).thenApply(response -> {
            if (!response.getSucceeded()) throw failure("election: not leader");
            return response.getHeader();
        });
    }

    /**
     * Returns a txn that puts the key if it has this create revision. With revision 0, the condition is that the key is
     * absent.
     */
    static Txn putIfCreatedAt(long revision, ByteString key, ByteString value, long leaseId) {
        var put = PutRequest.newBuilder().setKey(key).setValue(value).setLease(leaseId);
        return ifCreatedAt(revision, key, RequestOp.newBuilder().setRequestPut(put));
    }

    static Txn deleteIfCreatedAt(long revision, ByteString key) {
        var delete = DeleteRangeRequest.newBuilder().setKey(key);
        return ifCreatedAt(revision, key, RequestOp.newBuilder().setRequestDeleteRange(delete));
    }

    /** Returns a txn that gives the key a new modification revision, if it has this create revision. */
    static Txn touchIfCreatedAt(long revision, ByteString key) {
        var put = PutRequest.newBuilder().setKey(key).setIgnoreValue(true).setIgnoreLease(true);
        return ifCreatedAt(revision, key, RequestOp.newBuilder().setRequestPut(put));
    }

    /**
     * Returns a txn that deletes the key of a waiter, unless another call has written it since. If the waiter has not
     * created the key, the call that has may hold the lock through it. It is then kept if it is the oldest in the
     * queue.
     */
    static Txn withdraw(ByteString name, LockWaiter.QueueEntry entry) {
        var delete = RequestOp.newBuilder()
                .setRequestDeleteRange(DeleteRangeRequest.newBuilder().setKey(entry.key()));
        var txn = TxnRequest.newBuilder();
        txn.addCompareBuilder()
                .setKey(entry.key())
                .setTarget(Compare.CompareTarget.MOD)
                .setModRevision(entry.modRevision());
        if (entry.isNew()) return new Txn(txn.addSuccess(delete).build());

        var queue = keyRange(name);
        var isOldest = Compare.newBuilder()
                .setKey(queue.key())
                .setRangeEnd(queue.end())
                .setTarget(Compare.CompareTarget.CREATE)
                .setResult(Compare.CompareResult.GREATER)
                .setCreateRevision(entry.createRevision() - 1);
        txn.addSuccessBuilder().getRequestTxnBuilder().addCompare(isOldest).addFailure(delete);
        return new Txn(txn.build());
    }

    private static Txn ifCreatedAt(long revision, ByteString key, RequestOp.Builder write) {
        var created = Compare.newBuilder()
                .setKey(key)
                .setTarget(Compare.CompareTarget.CREATE)
                .setCreateRevision(revision);
        return new Txn(
                TxnRequest.newBuilder().addCompare(created).addSuccess(write).build());
    }
}

package io.actd.grpc.concurrency;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.actd.actors.api.ProposalApi;
import io.actd.actors.api.ReadApi;
import io.actd.actors.api.ReadTask;
import io.actd.actors.api.ResponseCallback;
import io.actd.actors.watch.WatchApi;
import io.actd.grpc.auth.AccessControl;
import io.actd.grpc.call.Caller;
import io.actd.grpc.call.GrpcStatus;
import io.actd.grpc.call.RpcException;
import io.actd.grpc.limit.CallBudget;
import io.actd.grpc.service.Proposer;
import io.actd.persistence.mvcc.KeyRange;
import io.actd.persistence.state.AuthInfo;
import io.actd.persistence.state.Command;
import io.actd.persistence.state.RequestChecks;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Outcome;
import io.actd.protocol.api.Compare;
import io.actd.protocol.api.DeleteRangeRequest;
import io.actd.protocol.api.DeleteRangeResponse;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.LeaseGrantRequest;
import io.actd.protocol.api.LeaseGrantResponse;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RangeResponse;
import io.actd.protocol.api.RequestHeader;
import io.actd.protocol.api.RequestOp;
import io.actd.protocol.api.TxnRequest;
import io.actd.protocol.api.TxnResponse;
import io.actd.protocol.api.WatchResponse;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * The reads and writes that locks and elections perform on behalf of their callers. Every error reaches the client as
 * UNKNOWN with its original text, except an expired deadline (spec E0.6). Continuations of a write run on the applier's
 * thread and must not block.
 */
public final class WaitQueues {
    private static final int MAX_TXN_OPS = 128;

    /** TTL of a lease that the server grants on the caller's behalf (spec LK-2). */
    private static final long LEASE_TTL_SECONDS = 60;

    private final ReadApi member;
    private final ProposalApi proposals;
    private final WatchApi watches;
    private final Proposer proposer;
    private final AccessControl access;
    private final CallBudget budget;

    /**
     * @param budget limits the memory of waiters and observers
     */
    public WaitQueues(
            ReadApi member,
            ProposalApi proposals,
            WatchApi watches,
            Proposer proposer,
            AccessControl access,
            CallBudget budget) {
        this.member = member;
        this.proposals = proposals;
        this.watches = watches;
        this.proposer = proposer;
        this.access = access;
        this.budget = budget;
    }

    ReadApi member() {
        return member;
    }

    WatchApi watches() {
        return watches;
    }

    CallBudget budget() {
        return budget;
    }

    /**
     * Whether the member rejected or dropped the watch. After a compaction, by contrast, the caller reads again and
     * continues.
     */
    static boolean isRejected(WatchResponse response) {
        return response.getCanceled() && response.getCompactRevision() == 0;
    }

    /** The range of all keys under a name, including those that were not written by a lock (spec LK-10). */
    static KeyRange keyRange(ByteString name) {
        return KeyRange.of(name.concat(ByteString.copyFromUtf8("/")), name.concat(ByteString.copyFromUtf8("0")));
    }

    /** Spec LK-1. */
    static ByteString key(ByteString name, long leaseId) {
        return keyRange(name).key().concat(ByteString.copyFromUtf8(Long.toString(leaseId, 16)));
    }

    private static RpcException failure(EtcdError error) {
        return error == EtcdError.DEADLINE_EXCEEDED ? new RpcException(error) : failure(error.text());
    }

    static RpcException failure(String text) {
        return new RpcException(new GrpcStatus(GrpcStatus.UNKNOWN, text));
    }

    /** The given lease, or a new lease if it is 0. */
    CompletionStage<Long> ensureLease(long leaseId, Caller caller) {
        if (leaseId != 0) return CompletableFuture.completedStage(leaseId);
        var grant = LeaseGrantRequest.newBuilder().setTTL(LEASE_TTL_SECONDS).build();
        return propose(proposer.leaseGrant(grant), caller, LeaseGrantResponse.class)
                .thenApply(LeaseGrantResponse::getID);
    }

    CompletionStage<TxnResponse> txn(TxnRequest.Builder txn, Caller caller) {
        var command = proposer.command().setTxn(txn).build();
        var error = RequestChecks.check(command.getTxn(), MAX_TXN_OPS);
        return error == null
                ? propose(command, caller, TxnResponse.class)
                : CompletableFuture.failedStage(failure(error));
    }

    CompletionStage<DeleteRangeResponse> delete(ByteString key, Caller caller) {
        var command = proposer.command()
                .setDeleteRange(DeleteRangeRequest.newBuilder().setKey(key))
                .build();
        var error = RequestChecks.check(command.getDeleteRange());
        return error == null
                ? propose(command, caller, DeleteRangeResponse.class)
                : CompletableFuture.failedStage(failure(error));
    }

    /**
     * A transaction whose condition is that the key was created at that revision; with revision 0, that the key is
     * absent.
     */
    static TxnRequest.Builder ifCreatedAt(long revision, ByteString key) {
        return TxnRequest.newBuilder()
                .addCompare(Compare.newBuilder()
                        .setKey(key)
                        .setTarget(Compare.CompareTarget.CREATE)
                        .setCreateRevision(revision));
    }

    static RequestOp put(ByteString key, ByteString value, long leaseId) {
        var put = PutRequest.newBuilder().setKey(key).setValue(value).setLease(leaseId);
        return RequestOp.newBuilder().setRequestPut(put).build();
    }

    static RequestOp delete(ByteString key) {
        return RequestOp.newBuilder()
                .setRequestDeleteRange(DeleteRangeRequest.newBuilder().setKey(key))
                .build();
    }

    private <R extends Message> CompletableFuture<R> propose(
            InternalRaftRequest command, Caller caller, Class<R> response) {
        var result = new CompletableFuture<R>();
        ResponseCallback callback = outcome -> completeWith(result, () -> response.cast(ok(outcome)));
        if (!proposer.rejectIfNoSpace(command, callback)) proposer.propose(command, caller, callback);
        return result;
    }

    /** Resolves the user of the call. Call it early, because the token may expire while the caller waits. */
    CompletionStage<String> user(Caller caller) {
        var user = new CompletableFuture<String>();
        ResponseCallback onError =
                outcome -> completeWith(user, () -> ok(outcome).toString());
        access.identify(caller, onError, authInfo -> user.complete(authInfo.user()));
        return user;
    }

    /**
     * Deletes the key of a caller that stopped waiting, if the user still has permission; otherwise the key expires
     * with its lease.
     */
    void deleteAbandonedKey(ByteString key, long createRevision, String user) {
        var header = RequestHeader.newBuilder()
                .setID(proposals.nextRequestId())
                .setUsername(user)
                .setAuthRevision(currentAuthInfo(user).authRevision());
        var txn = ifCreatedAt(createRevision, key).addSuccess(delete(key));
        var command = InternalRaftRequest.newBuilder()
                .setHeader(header)
                .setTxn(txn)
                .setUnixMillis(member.state().proposalMillis());
        proposals.propose(Command.of(command.build()), outcome -> {});
    }

    private AuthInfo currentAuthInfo(String user) {
        return user.isEmpty()
                ? AuthInfo.ANONYMOUS
                : new AuthInfo(user, member.state().auth().revision());
    }

    /** Reads the key linearizably. The response is empty if the key does not exist. */
    CompletionStage<RangeResponse> get(ByteString key, String user) {
        var range = RangeRequest.newBuilder().setKey(key).build();
        return readLinearizably(() -> {
            var error = member.state().checks(currentAuthInfo(user)).check(range);
            if (error != null) throw failure(error);
            if (member.state().isCorrupt()) throw new RpcException(EtcdError.STORE_CORRUPT);
            return read(key);
        });
    }

    /** Reads the oldest key-value under the name (spec EL-5). The response is empty if there is none. */
    CompletionStage<RangeResponse> first(ByteString name, Caller caller) {
        var keyRange = keyRange(name);
        var range = RangeRequest.newBuilder()
                .setKey(keyRange.key())
                .setRangeEnd(keyRange.end())
                .build();
        return readLinearizably(() -> (RangeResponse)
                ok(access.read(caller, checks -> checks.check(range), () -> Outcome.success(first(keyRange)))));
    }

    private RangeResponse first(KeyRange keyRange) {
        while (true) {
            var store = member.state().store();
            long revision = store.revision();
            var key = store.firstCreatedKey(keyRange);
            if (key == null) {
                return RangeResponse.newBuilder()
                        .setHeader(member.header(revision))
                        .build();
            }
            var response = read(key);
            if (response.getKvsCount() > 0) return response; // otherwise it was deleted concurrently
        }
    }

    private RangeResponse read(ByteString key) {
        return (RangeResponse) ok(member.state()
                .reader()
                .range(RangeRequest.newBuilder().setKey(key).build()));
    }

    private static Message ok(Outcome outcome) {
        return switch (outcome) {
            case Outcome.Success ok -> ok.response();
            case Outcome.Failure onError ->
                throw onError.detail().isEmpty() ? failure(onError.error()) : new RpcException(GrpcStatus.of(onError));
        };
    }

    private <R> CompletionStage<R> readLinearizably(Supplier<R> read) {
        var result = new CompletableFuture<R>();
        member.linearizableRead(new ReadTask() {
            @Override
            public void run() {
                member.blockingExecutor().execute(() -> completeWith(result, read));
            }

            @Override
            public void reject(EtcdError error) {
                result.completeExceptionally(failure(error));
            }
        });
        return result;
    }

    private static <R> void completeWith(CompletableFuture<R> result, Supplier<R> value) {
        try {
            result.complete(value.get());
        } catch (RuntimeException e) {
            result.completeExceptionally(e);
        }
    }
}

package io.actd.extensions.standby;

import com.google.protobuf.Message;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.CompactionRequest;
import io.actd.protocol.api.DeleteRangeRequest;
import io.actd.protocol.api.DeleteRangeResponse;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.LeaseGrantRequest;
import io.actd.protocol.api.LeaseGrantResponse;
import io.actd.protocol.api.LeaseGrpc;
import io.actd.protocol.api.LeaseKeepAliveRequest;
import io.actd.protocol.api.LeaseRevokeRequest;
import io.actd.protocol.api.LeaseTimeToLiveRequest;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.PutResponse;
import io.actd.protocol.api.StandbyUpdate;
import io.actd.protocol.api.TxnRequest;
import io.actd.protocol.api.TxnResponse;
import io.actd.protocol.extension.StandbyState;
import io.actd.statemachine.operation.Command;
import io.actd.statemachine.operation.Operation;
import io.grpc.MethodDescriptor;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * An operation that a standby can forward, as a call of its source. Locks and elections consist of such operations, so
 * their callers wait on the standby, and go on waiting through a takeover.
 */
record Forwardable<Q extends Message, R extends Message>(MethodDescriptor<Q, R> method, Q request) {
    /** Returns null for an operation that is not forwarded. */
    static @Nullable Forwardable<?, ?> of(Operation operation) {
        // A Txn that only reads is no command. A physical compaction is none either, but runs one.
        boolean isCommand = operation instanceof Command;
        return switch (operation.request()) {
            case PutRequest put -> new Forwardable<>(KVGrpc.getPutMethod(), put);
            case DeleteRangeRequest delete -> new Forwardable<>(KVGrpc.getDeleteRangeMethod(), delete);
            case TxnRequest txn when isCommand -> new Forwardable<>(KVGrpc.getTxnMethod(), txn);
            case CompactionRequest compact
            when isCommand -> // a client that asks for it waits for the records of the standby instead
                new Forwardable<>(
                        KVGrpc.getCompactMethod(),
                        compact.toBuilder().clearPhysical().build());
            case LeaseGrantRequest grant -> new Forwardable<>(LeaseGrpc.getLeaseGrantMethod(), grant);
            case LeaseRevokeRequest revoke -> new Forwardable<>(LeaseGrpc.getLeaseRevokeMethod(), revoke);
            case LeaseKeepAliveRequest renewal -> new Forwardable<>(LeaseGrpc.getLeaseKeepAliveMethod(), renewal);
            case LeaseTimeToLiveRequest ttl -> new Forwardable<>(LeaseGrpc.getLeaseTimeToLiveMethod(), ttl);
            default -> null;
        };
    }

    /** Returns whether the source puts the request into its log, so that a fence stops it. */
    boolean isCommand() {
        return !(request instanceof LeaseKeepAliveRequest || request instanceof LeaseTimeToLiveRequest);
    }

    boolean isRenewal() {
        return request instanceof LeaseKeepAliveRequest;
    }

    /** A compaction must not remove revisions that the standby still has to copy. */
    boolean needsCurrentRevision() {
        return request instanceof CompactionRequest;
    }

    /** Returns whether the response shows that the call has put or deleted a key. */
    boolean createsRevision(Message response) {
        return switch (response) {
            case PutResponse put -> true;
            case DeleteRangeResponse delete -> delete.getDeleted() > 0;
            case TxnResponse txn ->
                txn.getResponsesList().stream()
                        .anyMatch(each -> each.hasResponsePut()
                                || createsRevision(each.getResponseDeleteRange())
                                || (each.hasResponseTxn() && createsRevision(each.getResponseTxn())));
            default -> false;
        };
    }

    /**
     * Copies the part of the result that no watch reports.
     *
     * @param state at the time when the request was sent
     */
    CompletionStage<?> afterResponse(LocalMember member, R response, StandbyState state) {
        var update = StandbyUpdate.newBuilder().setEpoch(state.getEpoch());
        var applied = member.api.state();
        if (response instanceof LeaseGrantResponse lease) {
            update.getLeasesBuilder().putAlive(lease.getID(), lease.getTTL());
            return copy(member, update, () -> applied.leases().exists(lease.getID()));
        }
        if (request instanceof LeaseRevokeRequest lease) {
            update.getLeasesBuilder().addEnded(lease.getID());
            return copy(member, update, () -> !applied.leases().exists(lease.getID()));
        }
        if (request instanceof CompactionRequest compaction) {
            update.setCompactRevision(compaction.getRevision());
            return copy(member, update, () -> member.store().compactedRevision() >= compaction.getRevision());
        }
        return Stages.done();
    }

    /** If the proposal fails, for example because a takeover has begun, a poll copies the same. */
    private static CompletionStage<?> copy(LocalMember member, StandbyUpdate.Builder update, BooleanSupplier isCopied) {
        return member.propose(update.build(), 0)
                .thenApply(applied -> true)
                .exceptionallyCompose(failure -> member.conditions.await(SourceMember.TIMEOUT, isCopied))
                .thenAccept(hasResult -> EtcdError.TIMEOUT.throwIf(!hasResult));
    }
}

package io.actd.simulation.client;

import com.google.protobuf.Message;
import io.actd.actors.api.ReadTask;
import io.actd.actors.api.ResponseCallback;
import io.actd.actors.member.MemberApi;
import io.actd.persistence.backend.BackendClosedException;
import io.actd.persistence.operation.AuthInfo;
import io.actd.persistence.operation.Query;
import io.actd.persistence.state.CommandPayload;
import io.actd.persistence.state.kv.Range;
import io.actd.persistence.state.kv.ReadOnlyTxn;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Feature;
import io.actd.protocol.Outcome;
import io.actd.protocol.RequestException;
import io.actd.protocol.api.CompactionRequest;
import io.actd.protocol.api.DeleteRangeRequest;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.LeaseGrantRequest;
import io.actd.protocol.api.LeaseKeepAliveRequest;
import io.actd.protocol.api.LeaseRevokeRequest;
import io.actd.protocol.api.LeaseTimeToLiveRequest;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RequestHeader;
import io.actd.protocol.api.TxnRequest;
import io.actd.protocol.extension.QuotaSetRequest;
import io.actd.protocol.extension.UndoRequest;
import java.util.Objects;
import java.util.function.Supplier;

/** Executes requests as the API layer does after its checks, but without a network. Runs in the member's process. */
final class SimulatedApi {
    private SimulatedApi() {}

    static void serve(MemberApi member, Message request, ResponseCallback callback) {
        switch (request) {
            case RangeRequest range -> {
                if (range.getSerializable()) callback.complete(query(member, new Range(range), AuthInfo.MEMBER));
                else read(member, () -> query(member, new Range(range), AuthInfo.MEMBER), callback);
            }
            case TxnRequest txn
            when ReadOnlyTxn.accepts(txn) -> {
                if (new ReadOnlyTxn(txn).policy().consistency() == Query.Consistency.SERIALIZABLE)
                    callback.complete(query(member, new ReadOnlyTxn(txn), AuthInfo.MEMBER));
                else read(member, () -> query(member, new ReadOnlyTxn(txn), AuthInfo.MEMBER), callback);
            }
            case TxnRequest txn -> write(member, command(member).setTxn(txn), callback);
            case PutRequest put -> write(member, command(member).setPut(put), callback);
            case DeleteRangeRequest delete -> write(member, command(member).setDeleteRange(delete), callback);
            case CompactionRequest compaction -> write(member, command(member).setCompaction(compaction), callback);
            case LeaseGrantRequest grant -> write(member, command(member).setLeaseGrant(grant), callback);
            case LeaseRevokeRequest revoke -> write(member, command(member).setLeaseRevoke(revoke), callback);
            case UndoRequest undo -> {
                if (member.state().members().allows(Feature.EXTENSIONS))
                    write(member, command(member).setUndo(undo), callback);
                else callback.complete(Outcome.failure(EtcdError.NOT_CAPABLE));
            }
            case LeaseKeepAliveRequest keepAlive -> member.keepAlive(keepAlive.getID(), callback);
            case LeaseTimeToLiveRequest timeToLive ->
                member.timeToLive(timeToLive.getID(), timeToLive.getKeys(), callback);
            case InternalRaftRequest retried
            when !retried.getClientRequestId().isEmpty() -> {
                if (member.state().members().allows(Feature.EXTENSIONS))
                    write(member, command(member).mergeFrom(retried), callback);
                else callback.complete(Outcome.failure(EtcdError.NOT_CAPABLE));
            }
            case QuotaSetRequest quota -> {
                if (member.state().members().allows(Feature.EXTENSIONS))
                    write(member, command(member).setQuotaSet(quota), callback);
                else callback.complete(Outcome.failure(EtcdError.NOT_CAPABLE));
            }
            case InternalRaftRequest put when put.hasPutOptions() -> putWithOptions(member, put, callback);
            case InternalRaftRequest asUser -> serveUser(member, asUser, callback);
            default ->
                throw new IllegalArgumentException(
                        request.getDescriptorForType().getFullName());
        }
    }

    private static InternalRaftRequest.Builder command(MemberApi member) {
        return InternalRaftRequest.newBuilder().setHeader(CommandPayload.internalHeader(member.nextRequestId()));
    }

    private static void putWithOptions(MemberApi member, InternalRaftRequest put, ResponseCallback callback) {
        var command = command(member).mergeFrom(put);
        command.getPutOptionsBuilder().setLeaseId(member.nextRequestId() & Long.MAX_VALUE);
        if (member.state().members().allows(Feature.EXTENSIONS)) write(member, command, callback);
        else callback.complete(Outcome.failure(EtcdError.NOT_CAPABLE));
    }

    /** Executes a request with the permissions of the user in its header. */
    private static void serveUser(MemberApi member, InternalRaftRequest request, ResponseCallback callback) {
        var state = member.state();
        var user = request.getHeader().getUsername();
        if (!state.members().allows(Feature.EXTENSIONS)) {
            callback.complete(Outcome.failure(EtcdError.NOT_CAPABLE));
        } else if (request.hasRange()) {
            read(
                    member,
                    () -> {
                        var authInfo = new AuthInfo(user, state.auth().revision());
                        return query(member, new Range(request.getRange()), authInfo);
                    },
                    callback);
        } else {
            var header = RequestHeader.newBuilder()
                    .setID(member.nextRequestId())
                    .setUsername(user)
                    .setAuthRevision(state.auth().revision());
            write(member, request.toBuilder().setHeader(header), callback);
        }
    }

    private static void write(MemberApi member, InternalRaftRequest.Builder request, ResponseCallback callback) {
        member.propose(
                CommandPayload.of(
                        request.setUnixMillis(member.state().proposalMillis()).build()),
                callback);
    }

    private static void read(MemberApi member, Supplier<Outcome> read, ResponseCallback callback) {
        member.linearizableRead(new ReadTask() {
            @Override
            public void run() {
                callback.complete(read.get());
            }

            @Override
            public void reject(EtcdError error) {
                callback.complete(Outcome.failure(error));
            }
        });
    }

    private static Outcome query(MemberApi member, Query query, AuthInfo user) {
        try {
            var caller = member.state().permissions(user);
            query.authorize(caller, member.state().current());
            return Outcome.success(member.state().read(state -> Objects.requireNonNull(
                            query.read(state, caller).deferred())
                    .readAll()));
        } catch (RequestException e) {
            return e.toFailure();
        } catch (BackendClosedException e) {
            return Outcome.failure(EtcdError.STOPPED);
        }
    }
}

package io.actd.extensions.standby;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.actd.extensions.standby.source.SourceException;
import io.actd.extensions.standby.source.SourceTransport;
import io.actd.persistence.mvcc.revision.RevisionJumps;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.AuthGrpc;
import io.actd.protocol.api.AuthStatusRequest;
import io.actd.protocol.api.AuthStatusResponse;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.LeaseGrpc;
import io.actd.protocol.api.LeaseTimeToLiveRequest;
import io.actd.protocol.api.LeaseTimeToLiveResponse;
import io.actd.protocol.api.MaintenanceGrpc;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RangeResponse;
import io.actd.protocol.api.ResponseHeader;
import io.actd.protocol.api.StatusRequest;
import io.actd.protocol.api.StatusResponse;
import io.grpc.MethodDescriptor;
import io.grpc.Status.Code;
import java.net.URI;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.LongPredicate;

/**
 * The calls to one member of the source. Their stages fail with {@link SourceException}. Thread-safe.
 *
 * @param executor completes the stages
 */
record SourceMember(SourceTransport transport, URI url, SourceLogin login, Executor executor) {
    /** As a key and as the end of a range, this selects all keys. */
    static final ByteString ZERO = ByteString.copyFrom(new byte[1]);

    /** The timeout for a short call. */
    static final Duration TIMEOUT = Duration.ofSeconds(5);

    /** The timeout for a call that visits all keys or records. */
    static final Duration SCAN_TIMEOUT = Duration.ofMinutes(5);

    private static final Duration ROLE_TIMEOUT = Duration.ofSeconds(1);

    /** In the order in which members are asked for heavy work. */
    enum Role {
        FOLLOWER,
        LEADER,
        UNKNOWN
    }

    CompletionStage<String> token() {
        return onExecutor(login.token(url));
    }

    /** Sends a request exactly once. See {@link SourceTransport.Options} for the parameters. */
    <Q extends Message, R> CompletionStage<R> send(
            MethodDescriptor<Q, R> method, Q request, String token, Duration timeout, LongPredicate mayReceive) {
        var response = transport.call(method, request, new SourceTransport.Options(url, token, timeout, mayReceive));
        return onExecutor(Stages.recover(response, SourceException.class, failure -> {
            if (failure.needsLogin()) login.invalidate(token);
            throw failure;
        }));
    }

    /** Sends a request, and once more with a new token if the first one has expired. */
    <Q extends Message, R> CompletionStage<R> call(MethodDescriptor<Q, R> method, Q request, Duration timeout) {
        var first = token().thenCompose(token -> send(method, request, token, timeout, bytes -> true));
        return Stages.recover(first, SourceException.class, failure -> {
            if (!failure.needsLogin()) throw failure;
            return token().thenCompose(token -> send(method, request, token, timeout, bytes -> true));
        });
    }

    <Q extends Message, R> CompletionStage<R> call(MethodDescriptor<Q, R> method, Q request) {
        return call(method, request, TIMEOUT);
    }

    private <T> CompletionStage<T> onExecutor(CompletionStage<T> stage) {
        return stage.whenCompleteAsync((result, failure) -> {}, executor);
    }

    /** Makes a linearizable read. Afterwards this member has all that the source has acknowledged. */
    CompletionStage<ResponseHeader> header() {
        return call(KVGrpc.getRangeMethod(), anyKey().build()).thenApply(RangeResponse::getHeader);
    }

    /**
     * Like {@link #header()}, for the source of this standby. The stage fails with {@link StandbyException.Diverged} if
     * it is another cluster, or has lost revisions.
     */
    CompletionStage<ResponseHeader> header(LocalMember standby) {
        long copied = standby.copiedRevision();
        long clusterId = standby.state().getSourceClusterId();
        return header().thenApply(header -> {
            if (clusterId != 0 && header.getClusterId() != clusterId) {
                throw new StandbyException.Diverged("the source was replaced: %s belongs to cluster %x instead of %x"
                        .formatted(url, header.getClusterId(), clusterId));
            }
            if (header.getRevision() < copied) {
                throw StandbyException.restored(
                        "its revision has gone back from " + copied + " to " + header.getRevision());
            }
            return header;
        });
    }

    private static RangeRequest.Builder anyKey() {
        return RangeRequest.newBuilder().setKey(ZERO).setCountOnly(true);
    }

    /** Counts the keys at a revision; 0 for the current one. */
    CompletionStage<Long> keyCount(long revision) {
        var all = anyKey().setRangeEnd(ZERO).setRevision(revision).build();
        return call(KVGrpc.getRangeMethod(), all, SCAN_TIMEOUT).thenApply(RangeResponse::getCount);
    }

    CompletionStage<StatusResponse> status() {
        return call(MaintenanceGrpc.getStatusMethod(), StatusRequest.getDefaultInstance());
    }

    /** The stage does not fail. */
    CompletionStage<Role> role() {
        return call(MaintenanceGrpc.getStatusMethod(), StatusRequest.getDefaultInstance(), ROLE_TIMEOUT)
                .handle((status, failure) -> {
                    if (failure != null || status.getIsLearner()) return Role.UNKNOWN;
                    return status.getLeader() == status.getHeader().getMemberId() ? Role.LEADER : Role.FOLLOWER;
                });
    }

    /** Returns the revision of the users and roles. It is empty for etcd 3.4, which does not tell. */
    CompletionStage<Optional<AuthStatusResponse>> authStatus() {
        var status = call(AuthGrpc.getAuthStatusMethod(), AuthStatusRequest.getDefaultInstance());
        return Stages.recover(status.thenApply(Optional::of), SourceException.class, failure -> {
            if (failure.code() != Code.UNIMPLEMENTED) throw failure;
            return Stages.of(Optional.empty());
        });
    }

    /** The granted TTL is 0 for a lease that does not exist. */
    CompletionStage<LeaseTimeToLiveResponse> timeToLive(long leaseId) {
        return call(
                LeaseGrpc.getLeaseTimeToLiveMethod(),
                LeaseTimeToLiveRequest.newBuilder().setID(leaseId).build());
    }

    /**
     * Returns the source's compacted revision if it is above {@code known} and 1, and otherwise {@code known}. It
     * searches with reads, because a hash or a watch of old revisions would make the source read its whole history.
     *
     * @param current the last revision to search. A later compaction gives {@code known}
     * @param jumps those up to {@code current}, whose lost revisions would look compacted
     */
    CompletionStage<Long> compactedRevision(long known, long current, RevisionJumps jumps) {
        long low = Math.max(1, known);
        return isCompacted(low)
                .thenCompose(hasMoved -> hasMoved ? search(low, current, known, jumps) : Stages.of(known));
    }

    private CompletionStage<Long> search(long low, long high, long known, RevisionJumps jumps) {
        // Another compaction during the search may have moved the boundary.
        if (high - low <= 1) {
            long found = jumps.ceiling(high);
            return isCompacted(found).thenApply(hasMoved -> hasMoved ? known : found);
        }
        long middle = low + (high - low) / 2;
        return isCompacted(jumps.ceiling(middle))
                .thenCompose(isGone -> isGone ? search(middle, high, known, jumps) : search(low, middle, known, jumps));
    }

    /** Returns whether this member no longer has a revision. The read is serializable. */
    CompletionStage<Boolean> isCompacted(long revision) {
        var read = call(
                KVGrpc.getRangeMethod(),
                anyKey().setSerializable(true).setRevision(revision).build());
        return Stages.recover(read.thenApply(found -> false), SourceException.class, failure -> {
            if (!failure.is(EtcdError.COMPACTED)) throw failure;
            return Stages.of(true);
        });
    }
}

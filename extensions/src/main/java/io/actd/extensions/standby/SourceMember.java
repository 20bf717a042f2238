package io.actd.extensions.standby;

import com.google.common.primitives.Doubles;
import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.actd.extensions.standby.source.Sender;
import io.actd.extensions.standby.source.SourceException;
import io.actd.extensions.standby.source.SourceTransport;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.AuthGrpc;
import io.actd.protocol.api.AuthStatusRequest;
import io.actd.protocol.api.AuthStatusResponse;
import io.actd.protocol.api.AuthenticateRequest;
import io.actd.protocol.api.AuthenticateResponse;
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
import io.actd.statemachine.auth.AuthState;
import io.grpc.MethodDescriptor;
import io.grpc.Status.Code;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.LongPredicate;
import java.util.function.LongUnaryOperator;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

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

    private static final String AUTH_REVISION = "etcd_debugging_auth_revision ";
    private static final Duration ROLE_TIMEOUT = Duration.ofSeconds(1);

    /** In the order in which members are asked for heavy work. */
    enum Role {
        FOLLOWER,
        LEADER,
        UNKNOWN
    }

    /** Returns the sender for the standby's own calls, after a login if that is needed. */
    CompletionStage<Sender> standby() {
        return onExecutor(login.token(url)).thenApply(login::sender);
    }

    /** Has the source execute a request at most once. See {@link SourceTransport.Options} for the parameters. */
    <Q extends Message, R> CompletionStage<R> send(
            MethodDescriptor<Q, R> method, Q request, Sender sender, Duration timeout, LongPredicate mayReceive) {
        var response = transport.call(method, request, new SourceTransport.Options(url, sender, timeout, mayReceive));
        return onExecutor(Stages.recover(response, SourceException.class, failure -> {
            if (failure.needsLogin()) login.invalidate(sender.token());
            var other = login.insteadOf(sender)
                    .filter(any -> failure.is(EtcdError.INVALID_AUTH_TOKEN))
                    .orElseThrow(() -> failure);
            return send(method, request, other, timeout, mayReceive);
        }));
    }

    private <Q extends Message, R> CompletionStage<R> send(MethodDescriptor<Q, R> method, Q request, Sender sender) {
        return send(method, request, sender, TIMEOUT, bytes -> true);
    }

    /** Sends a request of the standby, and once more with a new token if the first one has expired. */
    <Q extends Message, R> CompletionStage<R> call(MethodDescriptor<Q, R> method, Q request, Duration timeout) {
        var first = standby().thenCompose(sender -> send(method, request, sender, timeout, bytes -> true));
        return Stages.recover(first, SourceException.class, failure -> {
            if (!failure.needsLogin()) throw failure;
            return standby().thenCompose(sender -> send(method, request, sender, timeout, bytes -> true));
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
        var history = sameHistoryAs(standby);
        return header().thenApply(history);
    }

    /** Returns the check of {@link #header(LocalMember)}, for the response to a linearizable call that begins later. */
    UnaryOperator<ResponseHeader> sameHistoryAs(LocalMember standby) {
        long copied = standby.copiedRevision();
        long clusterId = standby.state().getSourceClusterId();
        return header -> {
            if (clusterId != 0 && header.getClusterId() != clusterId) {
                throw new StandbyException.Diverged("the source was replaced: %s belongs to cluster %x instead of %x"
                        .formatted(url, header.getClusterId(), clusterId));
            }
            if (header.getRevision() < copied) {
                throw StandbyException.restored(
                        "its revision has gone back from " + copied + " to " + header.getRevision());
            }
            return header;
        };
    }

    /** Like {@link #header()}, as a client without a user. The result is empty if authentication is enabled. */
    CompletionStage<Optional<ResponseHeader>> headerAsStranger() {
        var read = send(KVGrpc.getRangeMethod(), anyKey().build(), login.stranger());
        return Stages.recover(
                read.thenApply(found -> Optional.of(found.getHeader())), SourceException.class, failure -> {
                    if (!failure.rejectsUser()) throw failure;
                    return Stages.of(Optional.empty());
                });
    }

    /** Makes a linearizable read that does not depend on the password's file. */
    CompletionStage<RangeResponse> readWithoutLogin() {
        return send(KVGrpc.getRangeMethod(), anyKey().build(), login.sender(""));
    }

    /** Makes a cheap call with the token of a client, and ignores the outcome. */
    void useToken(String token) {
        send(KVGrpc.getRangeMethod(), anyKey().setSerializable(true).build(), login.sender(token));
    }

    /** Returns a token for this user. */
    CompletionStage<String> authenticate(AuthenticateRequest request) {
        return send(AuthGrpc.getAuthenticateMethod(), request, login.sender(""))
                .thenApply(AuthenticateResponse::getToken);
    }

    CompletionStage<Void> tryConnection(boolean withCertificate) {
        return onExecutor(transport.tryConnection(url, withCertificate));
    }

    /** Returns those lines of the page {@code /metrics} that the filter accepts. */
    CompletionStage<List<String>> metrics(Predicate<String> filter) {
        return onExecutor(transport.metrics(url, filter));
    }

    /** Adds up the values of the metrics whose lines begin like this. */
    static long sum(List<String> metrics, String prefix) {
        return metrics.stream()
                .filter(line -> line.startsWith(prefix))
                .map(line -> Doubles.tryParse(line.substring(line.lastIndexOf(' ') + 1)))
                .mapToLong(value -> value == null ? 0 : value.longValue())
                .sum();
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

    /**
     * Returns whether authentication is enabled, and the revision of the users and roles. The call is linearizable.
     * That revision is 0 if etcd 3.4 does not tell it, which is accepted only while authentication is off.
     *
     * @param own the standby's copy
     */
    CompletionStage<AuthStatusResponse> authStatus(AuthState own) {
        var status = call(AuthGrpc.getAuthStatusMethod(), AuthStatusRequest.getDefaultInstance());
        return Stages.recover(status, SourceException.class, failure -> {
            if (failure.code() != Code.UNIMPLEMENTED) throw failure;
            return header().thenCompose(header -> authStatusOfEtcd34(header, own));
        });
    }

    private CompletionStage<AuthStatusResponse> authStatusOfEtcd34(ResponseHeader header, AuthState own) {
        return metrics(line -> line.startsWith(AUTH_REVISION)).thenCompose(lines -> {
            long revision = sum(lines, AUTH_REVISION);
            // Disabling raises the revision. Each failed login costs etcd a warning in its log.
            var enabled = own.enabled() && own.revision() == revision ? Stages.of(true) : acceptsLogins();
            return enabled.thenApply(isEnabled -> {
                StandbyException.throwIf(
                        isEnabled && revision == 0,
                        "this release of etcd does not tell when its users change: upgrade the source");
                return AuthStatusResponse.newBuilder()
                        .setHeader(header)
                        .setEnabled(isEnabled)
                        .setAuthRevision(revision)
                        .build();
            });
        });
    }

    private CompletionStage<Boolean> acceptsLogins() {
        var accepted = authenticate(AuthenticateRequest.getDefaultInstance()).thenApply(token -> true);
        return Stages.recover(accepted, SourceException.class, failure -> {
            if (!failure.rejectsUser() && !failure.is(EtcdError.AUTH_NOT_ENABLED)) throw failure;
            return Stages.of(failure.rejectsUser());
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
     * @param readable maps a revision that a jump has lost, and that would look compacted, to the end of the jump
     */
    CompletionStage<Long> compactedRevision(long known, long current, LongUnaryOperator readable) {
        long low = Math.max(1, known);
        return isCompacted(low)
                .thenCompose(hasMoved -> hasMoved ? search(low, current, known, readable) : Stages.of(known));
    }

    private CompletionStage<Long> search(long low, long high, long known, LongUnaryOperator readable) {
        // Another compaction during the search may have moved the boundary.
        if (high - low <= 1) {
            long found = readable.applyAsLong(high);
            return isCompacted(found).thenApply(hasMoved -> hasMoved ? known : found);
        }
        long middle = low + (high - low) / 2;
        return isCompacted(readable.applyAsLong(middle))
                .thenCompose(isGone ->
                        isGone ? search(middle, high, known, readable) : search(low, middle, known, readable));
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

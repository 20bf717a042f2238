package io.actd.grpc.service;

import com.google.common.util.concurrent.MoreExecutors;
import com.google.protobuf.ByteString;
import io.actd.actors.api.ReadApi;
import io.actd.grpc.auth.AccessControl;
import io.actd.grpc.call.GrpcStatus;
import io.actd.grpc.call.RpcException;
import io.actd.grpc.call.UnaryCall;
import io.actd.persistence.mvcc.KeyRange;
import io.actd.persistence.state.AuthChecks;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Feature;
import io.actd.protocol.Outcome;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.extension.QuotaListRequest;
import io.actd.protocol.extension.QuotaListResponse;
import io.actd.protocol.extension.QuotaSetRequest;
import io.actd.protocol.extension.QuotaSetResponse;
import io.actd.protocol.extension.UsageRequest;
import io.actd.protocol.extension.UsageRequest.Order;
import io.actd.protocol.extension.UsageResponse;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/** Serves Usage, QuotaSet and QuotaList of {@code actdpb.Extension}. */
public final class UsageCalls {
    private static final int MAX_DELIMITER_BYTES = 16;

    private final ReadApi member;
    private final Proposer proposer;
    private final AccessControl access;
    /** Runs one scan of the key index at a time. Waiting calls are bounded by the memory budget for calls. */
    private final Executor scans;

    /** Creates the handler for one member. */
    public UsageCalls(ReadApi member, Proposer proposer, AccessControl access) {
        this.member = member;
        this.proposer = proposer;
        this.access = access;
        this.scans = MoreExecutors.newSequentialExecutor(
                task -> member.blockingExecutor().execute(task));
    }

    CompletionStage<UsageResponse> usage(UsageRequest request) {
        var problem = problemOf(request);
        if (problem != null)
            throw new RpcException(GrpcStatus.of(new Outcome.Failure(EtcdError.INVALID_USAGE_REQUEST, problem)));
        var call = UnaryCall.current();
        AccessControl.Check check = checks -> checks.checkRead(rangeOf(request.getPrefix()));
        var scan = new StateRead(
                call,
                () -> access.read(
                        call.caller(),
                        check,
                        () -> Outcome.success(member.state().reader().usage(request, call.caller()::isPastDeadline))));
        boolean isShort = request.getCountOnly() && request.getOrder() == Order.NAME;
        var executor = isShort ? member.listExecutor() : scans;
        read(call, request.getSerializable(), () -> {
            if (!access.rejectIfDenied(call, check)) executor.execute(scan);
        });
        return call.response();
    }

    private static @Nullable String problemOf(UsageRequest request) {
        var order = request.getOrder();
        if (order == Order.UNRECOGNIZED) return "unknown order";
        if (request.getLimit() < 0 || request.getHotKeys() < 0) return "limit and hot_keys must not be negative";
        if (request.getDelimiter().size() > MAX_DELIMITER_BYTES)
            return "the delimiter is longer than " + MAX_DELIMITER_BYTES + " bytes";
        if (request.getCountOnly() && (request.getHotKeys() > 0 || (order != Order.NAME && order != Order.KEYS)))
            return "count_only allows only the orders NAME and KEYS, and no hot_keys";
        var token = request.getPageToken();
        if (token.isEmpty()) return null;
        if (order != Order.NAME) return "page_token needs the order NAME";
        return token.startsWith(request.getPrefix()) ? null : "page_token belongs to another prefix";
    }

    CompletionStage<QuotaSetResponse> quotaSet(QuotaSetRequest request) {
        requireSupport();
        if (!request.hasQuota())
            throw new RpcException(
                    GrpcStatus.of(new Outcome.Failure(EtcdError.INVALID_QUOTA, "quota is not provided")));
        var call = UnaryCall.current();
        proposer.propose(proposer.command(call.caller()).setQuotaSet(request).build(), call);
        return call.response();
    }

    CompletionStage<QuotaListResponse> quotaList(QuotaListRequest request) {
        var call = UnaryCall.current();
        var list = new StateRead(
                call,
                () -> access.read(
                        call.caller(),
                        AuthChecks::requireAuthenticated,
                        () -> Outcome.success(member.state().reader().quotas(prefix -> mayRead(call, prefix)))));
        read(call, request.getSerializable(), list);
        return call.response();
    }

    /** Throws if the caller's identity is the problem, which must not look like an empty list. */
    private boolean mayRead(UnaryCall call, ByteString prefix) {
        var error = access.authorize(call.caller(), checks -> checks.checkRead(rangeOf(prefix)));
        if (error != EtcdError.PERMISSION_DENIED) RpcException.throwIfError(error);
        return error == null;
    }

    private void read(UnaryCall call, boolean serializable, Runnable read) {
        requireSupport();
        if (serializable && !access.isTokenAhead(call.caller())) read.run();
        else member.linearizableRead(new LinearizableRead(member, call, read));
    }

    private void requireSupport() {
        if (!member.state().members().allows(Feature.EXTENSIONS)) throw new RpcException(EtcdError.NOT_CAPABLE);
    }

    static RangeRequest rangeOf(ByteString prefix) {
        var range = KeyRange.ofPrefix(prefix);
        return RangeRequest.newBuilder()
                .setKey(range.key())
                .setRangeEnd(range.end())
                .build();
    }
}

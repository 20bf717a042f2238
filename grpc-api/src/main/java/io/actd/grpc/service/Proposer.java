package io.actd.grpc.service;

import io.actd.actors.api.ProposalApi;
import io.actd.actors.api.ReadApi;
import io.actd.actors.api.ResponseCallback;
import io.actd.actors.maintenance.NoSpaceAlarm;
import io.actd.grpc.auth.AccessControl;
import io.actd.grpc.call.Caller;
import io.actd.grpc.call.RpcException;
import io.actd.grpc.call.UnaryCall;
import io.actd.persistence.state.AuthInfo;
import io.actd.persistence.state.Command;
import io.actd.persistence.state.DeferredResponse;
import io.actd.persistence.state.HeapCost;
import io.actd.persistence.state.PutRewriter;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Feature;
import io.actd.protocol.Outcome;
import io.actd.protocol.RequestId;
import io.actd.protocol.api.AlarmType;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.LeaseGrantRequest;
import io.actd.protocol.api.RequestHeader;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/** Turns requests into replicated commands: assigns an id, checks quota and size, and proposes. */
public final class Proposer {
    private static final int AUTH_ATTEMPTS = 10;
    private static final int CLUSTER_VERSION_POLLS = 100;
    private static final Executor POLL_DELAY = CompletableFuture.delayedExecutor(50, TimeUnit.MILLISECONDS);

    private final ReadApi member;
    private final ProposalApi proposals;
    private final AccessControl access;
    private final int maxRequestBytes;
    private final StateLimits limits;
    private final RequestIds requestIds;
    private final AtomicBoolean raisingAlarm = new AtomicBoolean();

    /**
     * @param maxRequestBytes the largest encoded command; larger ones fail with REQUEST_TOO_LARGE
     */
    public Proposer(ReadApi member, ProposalApi proposals, AccessControl access, int maxRequestBytes) {
        this.member = member;
        this.proposals = proposals;
        this.access = access;
        this.maxRequestBytes = maxRequestBytes;
        this.limits = new StateLimits(member);
        this.requestIds = new RequestIds(member);
    }

    /** Returns a command that has only its time and a header with a new request id (spec FM-41). */
    public InternalRaftRequest.Builder command() {
        return command(AuthInfo.ANONYMOUS);
    }

    /**
     * As {@link #command()}, with the caller's identity if it is already known, so that {@link #propose} need not copy
     * the command.
     */
    InternalRaftRequest.Builder command(Caller caller) {
        var authInfo = access.authenticate(caller);
        return command(authInfo == null ? AuthInfo.ANONYMOUS : authInfo);
    }

    private InternalRaftRequest.Builder command(AuthInfo authInfo) {
        return InternalRaftRequest.newBuilder()
                .setHeader(headerFor(authInfo).setID(proposals.nextRequestId()))
                .setUnixMillis(member.state().proposalMillis());
    }

    private static RequestHeader.Builder headerFor(AuthInfo authInfo) {
        return RequestHeader.newBuilder().setUsername(authInfo.user()).setAuthRevision(authInfo.authRevision());
    }

    /** Returns a command that grants a lease. A server-chosen lease id is positive (spec L-1). */
    public InternalRaftRequest leaseGrant(LeaseGrantRequest request) {
        var complete = request.toBuilder()
                .setID(request.getID() == 0 ? newLeaseId() : request.getID())
                .setTTL(Math.max(member.state().minLeaseTtlSeconds(), request.getTTL()));
        return command().setLeaseGrant(complete).build();
    }

    /** Completes a put or a txn with the options in the caller's metadata. Throws if they are invalid. */
    InternalRaftRequest withPutOptions(InternalRaftRequest.Builder command, Caller caller) {
        var options = caller.putMetadata().parse();
        if (options.getTtlSeconds() > 0) {
            if (PutRewriter.usesLease(command.build())) throw new RpcException(EtcdError.TTL_WITH_LEASE);
            command.setPutOptions(options.toBuilder()
                    .setTtlSeconds(Math.max(member.state().minLeaseTtlSeconds(), options.getTtlSeconds()))
                    .setLeaseId(newLeaseId()));
        } else if (options.getSequential()) {
            command.setPutOptions(options);
        }
        return command.build();
    }

    /**
     * Runs the action if the cluster allows the feature, and otherwise rejects the call. A new cluster needs a moment to
     * decide its cluster version, so this polls for a while.
     */
    void whenAllowed(Feature feature, UnaryCall call, Runnable action) {
        whenAllowed(feature, call, action, CLUSTER_VERSION_POLLS);
    }

    private void whenAllowed(Feature feature, UnaryCall call, Runnable action, int pollsLeft) {
        var members = member.state().members();
        boolean decided = members.version() != null;
        if (members.allows(feature)) action.run();
        else if (decided || pollsLeft == 0) call.reject(EtcdError.NOT_CAPABLE);
        else POLL_DELAY.execute(() -> whenAllowed(feature, call, action, pollsLeft - 1));
    }

    private long newLeaseId() {
        long id = proposals.nextRequestId() & Long.MAX_VALUE;
        return id == 0 ? newLeaseId() : id;
    }

    /**
     * Proposes a validated command on behalf of the caller, whose permissions are checked when it is applied (spec
     * O-2). While the NOSPACE alarm is active here, commands that it blocks are kept out of the log: they would be
     * rejected when applied (spec MT-7), and would use up the space that is left for the logs. A lagging member keeps
     * rejecting them until it has applied the deactivation of the alarm.
     */
    public void propose(InternalRaftRequest request, Caller caller, ResponseCallback callback) {
        if (!member.state().auth().enabled()) propose(request, callback);
        else if (request.getHeader().getAuthRevision() != 0) proposeAuthenticated(request, caller, callback, 1);
        else
            access.identify(
                    caller,
                    callback,
                    authInfo -> proposeAuthenticated(
                            withHeader(request, authInfo, request.getHeader().getID()), caller, callback, 1));
    }

    private static InternalRaftRequest withHeader(InternalRaftRequest request, AuthInfo authInfo, long requestId) {
        return request.toBuilder()
                .setHeader(headerFor(authInfo).setID(requestId))
                .build();
    }

    /**
     * Any change to users or roles that precedes the command in the log makes it fail without effect (spec A-24). It is then proposed
     * again if the caller's credentials are still valid after that change.
     */
    private void proposeAuthenticated(
            InternalRaftRequest request, Caller caller, ResponseCallback callback, int attempt) {
        var header = request.getHeader();
        propose(request, new ResponseCallback() {
            @Override
            public void complete(Outcome outcome) {
                boolean old =
                        outcome instanceof Outcome.Failure failure && failure.error() == EtcdError.AUTH_OLD_REVISION;
                var now = old && attempt < AUTH_ATTEMPTS ? access.authenticate(caller) : null;
                if (now != null
                        && now.user().equals(header.getUsername())
                        && now.authRevision() > header.getAuthRevision()) {
                    proposeAuthenticated(
                            withHeader(request, now, proposals.nextRequestId()), caller, callback, attempt + 1);
                } else {
                    callback.complete(outcome);
                }
            }

            @Override
            public Runnable prepare(DeferredResponse response) {
                return callback.prepare(response);
            }
        });
    }

    /** Proposes the command and completes the call with its outcome. */
    void propose(InternalRaftRequest request, UnaryCall call) {
        propose(request, call, call);
    }

    /** Proposes the command on behalf of the call, and passes its outcome to {@code callback}. */
    void propose(InternalRaftRequest request, UnaryCall call, ResponseCallback callback) {
        propose(request, request, call, callback);
    }

    /** @param asSent the command without the values that this member chose, which differ in a retry */
    void propose(InternalRaftRequest request, InternalRaftRequest asSent, UnaryCall call, ResponseCallback callback) {
        call.onProposed(request.getHeader().getID());
        var caller = call.caller();
        var text = caller.requestId();
        if (text == null || !RequestIds.applyTo(request)) {
            propose(request, caller, callback);
            return;
        }
        var id = RequestId.parse(text);
        if (id == null) callback.complete(Outcome.failure(EtcdError.REQUEST_ID_INVALID));
        else
            whenAllowed(
                    Feature.EXTENSIONS,
                    call,
                    () -> propose(requestIds.attach(id, request, asSent, caller), caller, callback));
    }

    /** Checks space and heap for a command whose cost does not follow from its request, and proposes it. */
    void propose(InternalRaftRequest request, HeapCost cost, long spaceBytes, UnaryCall call) {
        if (rejectIfNoSpace(cost, member.state().checkQuota(spaceBytes), call)) return;
        var error = cost.bytes() == 0 ? null : limits.reserve(cost);
        if (error != null) call.reject(error);
        else propose(request, call, call.precededBy(() -> limits.release(cost)));
    }

    /** The fields that only actd adds do not count, so that the limit admits the same requests as in etcd. */
    private boolean isTooLarge(Command command, InternalRaftRequest request) {
        return command.bytes().length > maxRequestBytes
                && request.toBuilder()
                                .clearUnixMillis()
                                .clearClientRequestId()
                                .clearPutOptions()
                                .build()
                                .getSerializedSize()
                        > maxRequestBytes;
    }

    private void propose(InternalRaftRequest request, ResponseCallback callback) {
        if (request.getClientRequestId().isEmpty()) {
            checkAndPropose(request, callback);
            return;
        }
        var admitting = requestIds.admittingRetry(request, callback, () -> {
            var header = request.getHeader().toBuilder().setID(proposals.nextRequestId());
            proposals.propose(Command.of(request.toBuilder().setHeader(header).build()), callback);
        });
        if (!rejectIfNoSpace(request, admitting)) checkAndPropose(request, admitting);
    }

    private void checkAndPropose(InternalRaftRequest request, ResponseCallback callback) {
        var command = Command.of(request);
        if (isTooLarge(command, request)) callback.complete(Outcome.failure(EtcdError.REQUEST_TOO_LARGE));
        else if (member.state().isBlockedByNoSpaceAlarm(request))
            callback.complete(Outcome.failure(EtcdError.NO_SPACE));
        else propose(command, HeapCost.of(request), callback);
    }

    private void propose(Command command, HeapCost cost, ResponseCallback callback) {
        if (cost.bytes() == 0) {
            proposals.propose(command, callback);
            return;
        }
        var error = limits.reserve(cost);
        if (error != null) {
            callback.complete(Outcome.failure(error));
            return;
        }
        proposals.propose(command, callback.precededBy(() -> limits.release(cost)));
    }

    /**
     * Sheds a write to keys under overload. Lease, lock and maintenance commands do not call this.
     *
     * @throws RpcException {@link EtcdError#TOO_MANY_REQUESTS} if {@link ProposalApi#isCongested}
     */
    void checkNotCongested() {
        if (proposals.isCongested()) throw new RpcException(EtcdError.TOO_MANY_REQUESTS);
    }

    /** Leaves the check of a call with a request ID to {@link #propose}, because it may be a retry. */
    boolean rejectIfNoSpace(InternalRaftRequest request, UnaryCall call) {
        return call.caller().requestId() == null && rejectIfNoSpace(request, (ResponseCallback) call);
    }

    /**
     * Rejects the request and returns true if it exceeds the quota or the heap limit. {@code callback} receives the error
     * only after the member has raised its NOSPACE alarm, so that a client that sees the error also finds the alarm
     * (spec MT-6).
     */
    public boolean rejectIfNoSpace(InternalRaftRequest request, ResponseCallback callback) {
        return rejectIfNoSpace(HeapCost.of(request), member.state().checkQuota(request), callback);
    }

    private boolean rejectIfNoSpace(HeapCost cost, @Nullable EtcdError quotaError, ResponseCallback callback) {
        boolean heapFull = !limits.fits(cost);
        var error = heapFull ? EtcdError.NO_SPACE : quotaError;
        if (error == null) return false;
        var outcome = Outcome.failure(error);
        boolean alarmMissing =
                error == EtcdError.NO_SPACE && !member.state().alarms().any(AlarmType.NOSPACE);
        if (alarmMissing && raisingAlarm.compareAndSet(false, true)) {
            if (heapFull) NoSpaceAlarm.logHeapFull(member);
            proposals.propose(NoSpaceAlarm.of(member, proposals), raised -> {
                raisingAlarm.set(false);
                callback.complete(outcome);
            });
        } else {
            callback.complete(outcome);
        }
        return true;
    }
}

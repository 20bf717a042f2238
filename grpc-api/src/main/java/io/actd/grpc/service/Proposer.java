package io.actd.grpc.service;

import io.actd.actors.api.ProposalApi;
import io.actd.actors.api.ReadApi;
import io.actd.actors.api.ResponseCallback;
import io.actd.actors.member.NoSpaceAlarm;
import io.actd.grpc.auth.AccessControl;
import io.actd.grpc.call.Caller;
import io.actd.grpc.call.UnaryCall;
import io.actd.persistence.state.AuthInfo;
import io.actd.persistence.state.Command;
import io.actd.persistence.state.HeapCost;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Outcome;
import io.actd.protocol.api.AlarmType;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.LeaseGrantRequest;
import io.actd.protocol.api.RequestHeader;
import java.util.concurrent.atomic.AtomicBoolean;

/** Turns requests into replicated commands: assigns an id, checks quota and size, and proposes. */
public final class Proposer {
    private final ReadApi member;
    private final ProposalApi proposals;
    private final AccessControl access;
    private final int maxRequestBytes;
    private final StateLimits limits;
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
    }

    /** Returns a command that has only a header with a new request id (spec FM-41). */
    public InternalRaftRequest.Builder command() {
        return command(AuthInfo.ANONYMOUS);
    }

    /**
     * As {@link #command()}, with the caller's identity if it is already known, so that {@link #propose} need not copy
     * the command.
     */
    InternalRaftRequest.Builder command(Caller caller) {
        var who = access.who(caller);
        return command(who == null ? AuthInfo.ANONYMOUS : who);
    }

    private InternalRaftRequest.Builder command(AuthInfo who) {
        return InternalRaftRequest.newBuilder().setHeader(headerFor(who).setID(proposals.nextRequestId()));
    }

    private static RequestHeader.Builder headerFor(AuthInfo who) {
        return RequestHeader.newBuilder().setUsername(who.user()).setAuthRevision(who.authRevision());
    }

    /** Returns a command that grants a lease. A server-chosen lease id is positive (spec L-1). */
    public InternalRaftRequest leaseGrant(LeaseGrantRequest request) {
        var complete = request.toBuilder()
                .setID(request.getID() == 0 ? freshLeaseId() : request.getID())
                .setTTL(Math.max(member.state().minLeaseTtlSeconds(), request.getTTL()));
        return command().setLeaseGrant(complete).build();
    }

    private long freshLeaseId() {
        long id = proposals.nextRequestId() & Long.MAX_VALUE;
        return id == 0 ? freshLeaseId() : id;
    }

    /**
     * Proposes a validated command on behalf of the caller, whose permissions are checked when it is applied (spec
     * O-2). While the NOSPACE alarm is active here, commands that it blocks are kept out of the log: they would be
     * rejected when applied (spec MT-7), and would use up the space that is left for the logs. A lagging member keeps
     * rejecting them until it has applied the deactivation of the alarm.
     */
    public void propose(InternalRaftRequest request, Caller caller, ResponseCallback reply) {
        if (!member.state().auth().enabled() || request.getHeader().getAuthRevision() != 0) {
            propose(request, reply);
            return;
        }
        access.identify(caller, reply, who -> {
            var header = headerFor(who).setID(request.getHeader().getID());
            propose(request.toBuilder().setHeader(header).build(), reply);
        });
    }

    /** Proposes the command and completes the call with its outcome. */
    void propose(InternalRaftRequest request, UnaryCall call) {
        propose(request, call, call);
    }

    /** Proposes the command on behalf of the call, and passes its outcome to {@code reply}. */
    void propose(InternalRaftRequest request, UnaryCall call, ResponseCallback reply) {
        call.proposed(request.getHeader().getID());
        propose(request, call.caller(), reply);
    }

    private void propose(InternalRaftRequest request, ResponseCallback reply) {
        var command = Command.of(request);
        if (command.bytes().length > maxRequestBytes) reply.complete(Outcome.failure(EtcdError.REQUEST_TOO_LARGE));
        else if (member.state().isBlockedByNoSpaceAlarm(request)) reply.complete(Outcome.failure(EtcdError.NO_SPACE));
        else propose(command, HeapCost.of(request), reply);
    }

    private void propose(Command command, HeapCost cost, ResponseCallback reply) {
        if (cost.bytes() == 0) {
            proposals.propose(command, reply);
            return;
        }
        var refusal = limits.reserve(cost);
        if (refusal != null) {
            reply.complete(Outcome.failure(refusal));
            return;
        }
        proposals.propose(command, reply.precededBy(() -> limits.release(cost)));
    }

    /**
     * Rejects the request and returns true if it exceeds the quota or the heap limit. {@code reply} receives the error
     * only after the member has raised its NOSPACE alarm, so that a client that sees the error also finds the alarm
     * (spec MT-6).
     */
    public boolean refusedForSpace(InternalRaftRequest request, ResponseCallback reply) {
        boolean heapFull = !limits.fits(HeapCost.of(request));
        var refusal = heapFull ? EtcdError.NO_SPACE : member.state().checkQuota(request);
        if (refusal == null) return false;
        var outcome = Outcome.failure(refusal);
        boolean alarmMissing =
                refusal == EtcdError.NO_SPACE && !member.state().alarms().any(AlarmType.NOSPACE);
        if (alarmMissing && raisingAlarm.compareAndSet(false, true)) {
            if (heapFull) NoSpaceAlarm.logHeapFull(member);
            proposals.propose(NoSpaceAlarm.of(member, proposals), raised -> {
                raisingAlarm.set(false);
                reply.complete(outcome);
            });
        } else {
            reply.complete(outcome);
        }
        return true;
    }
}

package io.actd.api.service;

import static io.actd.api.call.Permission.CHECKED_LATER;

import io.actd.api.auth.Access;
import io.actd.api.call.Call;
import io.actd.api.call.MethodTable;
import io.actd.api.config.ApiConfig;
import io.actd.api.metrics.ApiMetrics;
import io.actd.door.Reads;
import io.actd.protocol.Outcome;
import io.actd.protocol.Refusal;
import io.actd.protocol.api.CompactionRequest;
import io.actd.protocol.api.DeleteRangeRequest;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.TxnRequest;
import io.actd.state.RequestChecks;
import java.util.concurrent.Executor;

/** {@code etcdserverpb.KV} but RangeStream. Checks in the order of spec O-1. */
public final class KvService {
    private static final String SERVICE = "etcdserverpb.KV";

    private final Reads member;
    private final Proposer proposer;
    private final Access access;
    private final ApiMetrics metrics;
    private final int maxTxnOps;
    private final boolean learnerReads;
    private final Executor encoding;

    /** @param encoding where the key-values of write responses are read and encoded, so that the applier need not */
    public KvService(
            Reads member, Proposer proposer, Access access, ApiConfig config, ApiMetrics metrics, Executor encoding) {
        this.metrics = metrics;
        this.member = member;
        this.proposer = proposer;
        this.access = access;
        this.maxTxnOps = config.maxTxnOps();
        this.learnerReads = config.learnerReads();
        this.encoding = encoding;
    }

    public void into(MethodTable table) {
        table.unary(SERVICE, "Range", RangeRequest.parser(), CHECKED_LATER, true, this::range);
        table.unary(SERVICE, "Put", PutRequest.parser(), CHECKED_LATER, this::put);
        table.unary(SERVICE, "DeleteRange", DeleteRangeRequest.parser(), CHECKED_LATER, this::deleteRange);
        table.unary(SERVICE, "Txn", TxnRequest.parser(), CHECKED_LATER, this::txn);
        table.unary(SERVICE, "Compact", CompactionRequest.parser(), CHECKED_LATER, this::compact);
    }

    private void range(RangeRequest request, Call call) {
        if (!request.getSerializable() && !learnerReads && member.isLearner()) { // spec M-14
            call.refuse(Refusal.NOT_SUPPORTED_FOR_LEARNER);
            return;
        }
        var refusal = RequestChecks.check(request);
        if (refusal != null) {
            call.refuse(refusal);
            return;
        }
        var read = new KvRead(member, access, new KvRead.Range(request), call, metrics);
        if (request.getSerializable() && !access.isFromElsewhere(call.caller())) read.run(); // spec RG-2
        else member.linearizableRead(read); // spec RG-1
    }

    private void put(PutRequest request, Call call) {
        var command = proposer.command(call.caller()).setPut(request).build();
        if (proposer.refusedForSpace(command, call)) return;
        var refusal = RequestChecks.check(request);
        if (refusal == null) propose(command, call);
        else call.refuse(refusal);
    }

    private void deleteRange(DeleteRangeRequest request, Call call) {
        var refusal = RequestChecks.check(request);
        if (refusal != null) {
            call.refuse(refusal);
            return;
        }
        var command = proposer.command(call.caller()).setDeleteRange(request).build();
        propose(command, call);
    }

    private void txn(TxnRequest request, Call call) {
        if (RequestChecks.isReadOnly(request)) {
            readOnlyTxn(request, call);
            return;
        }
        var command = proposer.command(call.caller()).setTxn(request).build();
        if (proposer.refusedForSpace(command, call)) return;
        var refusal = RequestChecks.check(request, maxTxnOps);
        if (refusal == null) propose(command, call);
        else call.refuse(refusal);
    }

    /** Spec TX-17, TX-18. */
    private void readOnlyTxn(TxnRequest request, Call call) {
        var refusal = RequestChecks.check(request, maxTxnOps);
        if (refusal != null) {
            call.refuse(refusal);
            return;
        }
        var read = new KvRead(member, access, new KvRead.Txn(request), call, metrics);
        if (RequestChecks.isSerializable(request)) read.run();
        else member.linearizableRead(read);
    }

    private void compact(CompactionRequest request, Call call) {
        var command = proposer.command(call.caller()).setCompaction(request).build();
        if (request.getPhysical()) proposer.propose(command, call, outcome -> afterRemoval(outcome, call));
        else proposer.propose(command, call);
    }

    /** Spec C-3: this also holds for the refusal COMPACTED, which then waits for the compactions queued before. */
    private void afterRemoval(Outcome outcome, Call call) {
        boolean waits =
                switch (outcome) {
                    case Outcome.Ok ok -> true;
                    case Outcome.Refused refused -> refused.refusal() == Refusal.COMPACTED;
                };
        if (waits) member.afterCompaction(() -> call.done(outcome));
        else call.done(outcome);
    }

    private void propose(InternalRaftRequest command, Call call) {
        proposer.propose(command, call, call.writeReply(member, encoding));
    }
}

package io.actd.requests;

import com.google.protobuf.Message;
import io.actd.actors.api.ResponseCallback;
import io.actd.actors.maintenance.NoSpaceAlarm;
import io.actd.actors.member.MemberApi;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.persistence.environment.MemoryBudgets.Budget;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Feature;
import io.actd.protocol.Outcome;
import io.actd.protocol.RequestException;
import io.actd.protocol.api.AlarmType;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.requests.scheduler.LogAdmission;
import io.actd.statemachine.CommandPayload;
import io.actd.statemachine.Commands;
import io.actd.statemachine.auth.AuthChecks;
import io.actd.statemachine.operation.Command;
import io.actd.statemachine.operation.Operation;
import io.actd.statemachine.operation.Operation.Cost;
import io.actd.statemachine.operation.Operation.Priority;
import io.actd.statemachine.operation.Operation.RequestLimits;
import io.actd.statemachine.operation.Operation.Work;
import io.actd.statemachine.range.DeferredResponse;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/**
 * Proposes an authorized command to the Raft log, and completes its call when this member has applied it. Disk space
 * and heap are checked here, because the result of applying an entry must not depend on a member's disk or heap.
 * Thread-safe.
 */
final class Proposer {
    private static final int AUTH_ATTEMPTS = 10;

    private final MemberApi member;
    private final RequestLimits limits;
    private final NoSpaceExemption exemption;
    private final Executor encoding;
    private final AtomicLong pendingStateBytes = new AtomicLong();
    private final AtomicLong pendingAuthBytes = new AtomicLong();

    /** Completes when the alarm that is being raised is active. Guarded by this. */
    private CompletableFuture<?> raisingAlarm = CompletableFuture.completedFuture(null);

    /**
     * Creates the proposer that all calls of a member share.
     *
     * @param encoding builds the entries of retries, to keep that work off the applier
     */
    Proposer(MemberApi member, RequestSettings settings, Executor encoding) {
        this.member = member;
        this.limits = settings.limits();
        this.exemption = new NoSpaceExemption(member, settings.exemptPrefixes());
        this.encoding = encoding;
    }

    /** Returns the permit of a command when the log has room for it. */
    CompletableFuture<LogAdmission.Permit> awaitRoom(Command command, Call call) {
        var estimate = call.policy().priority() == Priority.BULK ? Cost.PAGE : command.cost(call.state());
        long bytes = Math.max(command.request().getSerializedSize(), estimate.spaceBytes());
        return call.processor().scheduler().log().admit(call, bytes, estimate.work() != Work.LOOKUP);
    }

    /**
     * Builds the entry of a command, checks that there is space for it, and proposes it. The result, or a later
     * rejection, goes to {@code steps}. A command that takes long to apply also takes long to check, so it is checked
     * on a pool.
     *
     * @throws RequestException if a check on this thread fails, for example with {@code REQUEST_TOO_LARGE} or
     *     {@code NO_SPACE}
     */
    void propose(Command command, Call call, CallSteps steps, LogAdmission.Permit permit) {
        var proposal = new Proposal(command, call, steps, permit, 1);
        boolean verifies = mayLackCopies() && command.readsRecords(call.state());
        if (!permit.isLong() && !verifies) {
            proposal.checkSpace();
            return;
        }
        steps.runOn(permit.isLong() ? Work.PAGE : Work.READ, () -> {
            if (permit.isLong()) command.requireBoundedWork(call.state(), call.permissions());
            if (verifies) {
                member.state().proposals().verifyRecords(proposal.command, proposal.entry, call.permissions());
            }
            proposal.checkSpace();
        });
    }

    /**
     * Returns whether a record may have no intact copy, because this member is alone or has found damage. An entry that
     * needs a lost record can never be applied, and would hold up all later ones. It must not get into the log.
     */
    private boolean mayLackCopies() {
        return member.state().members().all().size() == 1
                || member.state().store().damage().recordCount() > 0;
    }

    /** Returns a positive ID for a lease whose client has not chosen one (spec L-1). */
    private long newLeaseId() {
        long id = member.nextRequestId() & Long.MAX_VALUE;
        return id == 0 ? newLeaseId() : id;
    }

    private long freeHeapBytes(Cost cost) {
        var share = member.memory().of(cost.budget());
        return share.limitBytes() - share.usedBytes();
    }

    private boolean exceedsHeap(Cost cost) {
        return cost.heapBytes() > 0 && cost.heapBytes() > freeHeapBytes(cost);
    }

    private AtomicLong pendingBytes(Cost cost) {
        return cost.budget() == Budget.STATE ? pendingStateBytes : pendingAuthBytes;
    }

    private synchronized CompletableFuture<?> raiseAlarm(Cost cost) {
        if (raisingAlarm.isDone() && !member.state().alarms().any(AlarmType.NOSPACE)) {
            if (exceedsHeap(cost)) NoSpaceAlarm.logHeapFull(member);
            var raised = new CompletableFuture<Outcome>();
            raisingAlarm = raised;
            member.propose(NoSpaceAlarm.of(member, member), raised::complete);
        }
        return raisingAlarm;
    }

    /** One attempt to get a command applied. */
    private final class Proposal implements ResponseCallback {
        private final Command asSent;
        private final Command command;
        private final Call call;
        private final CallSteps steps;
        private final LogAdmission.Permit permit;
        private final int attempt;
        private InternalRaftRequest entry;
        private Cost cost = Cost.LOOKUP;

        /** The time that the applier spent on the command, even if it rejected it; -1 until then. */
        private long applyNanos = -1;

        Proposal(Command asSent, Call call, CallSteps steps, LogAdmission.Permit permit, int attempt) {
            this.permit = permit;
            this.asSent = asSent;
            this.command = asSent.withLease(
                    Proposer.this::newLeaseId, member.state().options().minLeaseTtlSeconds());
            this.call = call;
            this.steps = steps;
            this.attempt = attempt;
            var user = call.permissions().identity();
            var built = InternalRaftRequest.newBuilder()
                    .setHeader(user.toHeader().setID(member.nextRequestId()))
                    .setUnixMillis(member.state().proposals().unixMillis());
            command.encode(built);
            if ((built.hasLeaseGrant() || built.hasPutOptions())
                    && member.state().members().allows(Feature.EXTENSIONS)) {
                built.setClientHash(call.client().toString().hashCode());
            }
            exemption.mark(built);
            member.state().proposals().prepare(built, asSent, call.requestId());
            this.entry = built.build();
            // The fields that only actd adds do not count, so that the limit admits the same requests as in etcd.
            EtcdError.REQUEST_TOO_LARGE.throwIf(entry.getSerializedSize() > limits.maxRequestBytes()
                    && Commands.etcdSize(entry) > limits.maxRequestBytes());
        }

        /**
         * Submits the command if it fits into the quota and the heap, and otherwise rejects it. Keeps what NOSPACE
         * blocks out of the log, where it would use up the remaining space (spec MT-7). Another member may have
         * acknowledged the end of the alarm, so this one catches up before it rejects anything.
         */
        void checkSpace() {
            if (NoSpaceExemption.isMarked(entry) && useExemption()) {
                submit();
                return;
            }
            if (isBlocked()) {
                unlessRetry(() -> {
                    EtcdError.NO_SPACE.throwIf(isBlocked());
                    checkSpace();
                });
                return;
            }
            estimateCost();
            if (fits()) {
                submit();
            } else {
                unlessRetry(() -> {
                    EtcdError.AUTH_STORE_FULL.throwIf(cost.budget() == Budget.AUTH && exceedsHeap(cost));
                    if (fits()) submit();
                    else rejectForSpace();
                });
            }
        }

        private void estimateCost() {
            try {
                cost = command.cost(call.state());
            } catch (RequestException e) {
                // A retry may conflict with its own first attempt, so the applier must judge it.
                // Only a future revision could let it succeed there, without its cost.
                if (entry.getClientRequestId().isEmpty() || e.error() == EtcdError.FUTURE_REVISION) throw e;
            }
        }

        /** Returns whether the store is full, and the exemption has taken over the cost of the command. */
        private boolean useExemption() {
            estimateCost();
            boolean full = !fits() || member.state().alarms().any(AlarmType.NOSPACE);
            if (!full || !exemption.hasRoom(entry, call.state())) return false;
            entry = NoSpaceExemption.forFullStore(entry);
            cost = Cost.LOOKUP;
            return true;
        }

        private void succeed(Message response) {
            steps.complete(call.body(response));
        }

        private boolean isBlocked() {
            return member.state().alarms().check(call.policy().blockedBy()) == EtcdError.NO_SPACE;
        }

        private boolean fits() {
            return !exceedsHeap(cost) && !member.state().maintenance().exceedsQuota(cost.spaceBytes());
        }

        /**
         * Runs {@code reject}, unless the command repeats an applied one, which needs no space and is submitted.
         * Catches up first, so that no rejection is based on a stale state.
         */
        private void unlessRetry(Runnable reject) {
            steps.awaitReadIndex(Operation.Consistency.REPLICATED, () -> {
                if (member.state().proposals().hasResult(entry)) {
                    cost = Cost.LOOKUP;
                    submit();
                } else {
                    reject.run();
                }
            });
        }

        /**
         * Fails a command that does not fit, usually after raising the NOSPACE alarm. The alarm stops everybody, so
         * only a command that would otherwise succeed raises it. A bulk command never does, because it may fail while
         * there is ample space for others. Nor does a replica, or a command that an apply step exempts. Any other
         * client that sees the error also finds the alarm (spec MT-6).
         */
        private void rejectForSpace() {
            permit.release(false, 0);
            steps.runOn(Work.PAGE, () -> {
                RequestException.throwIfError(
                        member.state().alarms().check(call.policy().blockedBy()));
                var caller = call.checkPermissions(AuthChecks.Mode.FULL);
                boolean exempt = !member.state().proposals().mayRaiseAlarm(command, entry, caller);
                EtcdError.NO_SPACE.throwIf(
                        exempt || member.isReplica() || call.policy().priority() == Priority.BULK);
                steps.after(
                        raiseAlarm(cost),
                        raised -> steps.completeExceptionally(new RequestException(EtcdError.NO_SPACE)));
            });
        }

        /**
         * Hands the entry to the member, or fails with {@code TOO_MANY_REQUESTS} if the pending commands need too much
         * heap. All members propose at the same time, so each may use only its part of the free heap.
         */
        private void submit() {
            long before = pendingBytes(cost).getAndAdd(cost.heapBytes());
            int members = member.state().members().all().size();
            call.observers().onProposed(entry.getHeader().getID());
            if (cost.heapBytes() > 0 && before > 0 && (before + cost.heapBytes()) * members > freeHeapBytes(cost)) {
                complete(Outcome.failure(EtcdError.TOO_MANY_REQUESTS));
            } else if (call.term == 0) {
                member.propose(CommandPayload.of(entry), this);
            } else {
                member.proposeInTerm(call.term, CommandPayload.of(entry), this);
            }
        }

        /**
         * Completes the call with the outcome, or retries the command. Any change to users or roles that precedes the
         * command in the log makes it fail without effect (spec A-24). It is then proposed again if the caller still
         * has the permission.
         */
        @Override
        public void complete(Outcome outcome) {
            leaveLog();
            switch (outcome) {
                case Outcome.Success(var message) -> succeed(message);
                case Outcome.Failure(var error, var detail) -> {
                    if (error == EtcdError.AUTH_OLD_REVISION
                            && attempt < AUTH_ATTEMPTS
                            && !entry.getHeader().getUsername().isEmpty()) {
                        retry();
                    } else {
                        steps.completeExceptionally(new RequestException(error, detail));
                    }
                }
            }
        }

        @Override
        public boolean isAbandoned() {
            return call.isUnwanted();
        }

        @Override
        public void onApplied(long nanos) {
            applyNanos = nanos;
        }

        private void leaveLog() {
            pendingBytes(cost).addAndGet(-cost.heapBytes());
            boolean applied = applyNanos >= 0;
            // A very long command times out while it is being applied.
            long nanos = applied ? applyNanos : member.state().applyingNanos();
            call.times().add(CallContext.Phase.LOG, permit.release(applied, nanos));
        }

        private void retry() {
            encoding.execute(() -> steps.run(() -> {
                var again = new Proposal(asSent, call, steps, permit, attempt + 1);
                again.cost = cost;
                if (entry.getExemption().getStoreFull()) again.entry = NoSpaceExemption.forFullStore(again.entry);
                again.submit();
            }));
        }

        /**
         * Opens the response on the applier's thread, before a compaction can follow, and reads the store on another
         * one.
         */
        @Override
        public Runnable prepare(DeferredResponse deferred) {
            leaveLog();
            var cached = deferred.readIfCached();
            if (cached != null && !ReplyMemory.isNeeded(call, cached.getSerializedSize())) {
                return () -> succeed(cached);
            }
            var work = Work.of(deferred);
            var memory = new ReplyMemory(call);
            Supplier<CompletableFuture<ResponseBody>> read;
            if (deferred.isSmall()) {
                var reader = deferred.open(MemoryBudgets.unlimited().reserve()); // the message outlives the reader
                read = () -> memory.run(work, () -> memory.read(deferred.estimatedBytes(), reader::readAll))
                        .whenComplete((body, failure) -> reader.close());
            } else {
                var reader = deferred.open(memory.reservation());
                read = () -> memory.stream(reader, work);
            }
            return () -> CompletableFuture.supplyAsync(read, call.executor(work))
                    .thenCompose(body -> body)
                    .whenComplete((body, failure) -> {
                        if (failure == null) steps.complete(body);
                        else steps.completeExceptionally(call.responseError(failure));
                    });
        }
    }
}

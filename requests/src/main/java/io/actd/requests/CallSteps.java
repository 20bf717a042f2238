package io.actd.requests;

import com.google.protobuf.Message;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Feature;
import io.actd.protocol.RequestException;
import io.actd.requests.scheduler.LogAdmission;
import io.actd.statemachine.operation.Command;
import io.actd.statemachine.operation.Operation;
import io.actd.statemachine.operation.Operation.Consistency;
import io.actd.statemachine.operation.Operation.RequestLimits;
import io.actd.statemachine.operation.Operation.Work;
import io.actd.statemachine.operation.Query;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.pekko.Done;
import org.apache.pekko.NotUsed;
import org.apache.pekko.stream.javadsl.Source;
import org.jspecify.annotations.Nullable;

/**
 * Runs a {@link Call}. Every request of every transport goes through the numbered steps below, in this order:
 *
 * <pre>
 *   accept → reserve memory → verify token → admit → validate → authorize
 *     → await feature → intercept → schedule → execute → respond
 * </pre>
 *
 * <p>Each step ends by calling the next one, at once if it has nothing to wait for. The steps act only on what the
 * {@link Operation} declares. A step rejects the request by throwing. The steps may run on different threads, but never
 * at the same time. A nested call begins at the step "validate".
 *
 * <p>A deadline usually sets no timer, because queues drop late calls, no late command is proposed, the log has its own
 * timeout (spec OP-61), and gRPC clients enforce their deadlines themselves.
 */
final class CallSteps {
    /** The limits for a nested call, whose shape no client has chosen. */
    private static final RequestLimits NO_LIMITS = new RequestLimits(Integer.MAX_VALUE, Integer.MAX_VALUE, 0);

    private static final int MAX_ENCODED_ON_LOOP_BYTES = 16 << 10;

    private static final int VERSION_POLLS = 100;
    private static final Duration VERSION_POLL_INTERVAL = Duration.ofMillis(50);

    private final Call call;

    // Each of these is set by one step and read by later ones.
    private Function<ResponseBody, ?> encoder = Function.identity();
    private LogAdmission.@Nullable Permit logPermit;
    private boolean opensStream;

    CallSteps(Call call) {
        this.call = call;
    }

    // The steps, in order.

    /** Step 1: creates the call of a client. It has failed already if this member cannot serve it (spec O-1). */
    static <Q extends Message> Call accept(RequestProcessor processor, RpcMethod<Q> method, Q request, Caller caller) {
        Operation operation;
        RequestException malformedMetadata = null;
        try {
            operation = method.operation().apply(request, caller);
        } catch (RequestException e) {
            operation = method.operation().apply(request, Caller.MEMBER);
            malformedMetadata = e;
        }
        var call = new Call(processor, operation, caller, Observers.start(processor, method, request, caller), null);
        if (caller.origin().queuedNanos() > 0) call.onDequeued(caller.origin().queuedNanos());
        var refusal = refusal(call);
        if (malformedMetadata != null) call.fail(RpcException.of(malformedMetadata));
        else if (refusal != null) call.fail(refusal);
        else processor.failover.checkNew(call);
        return call;
    }

    private static @Nullable EtcdError refusal(Call call) {
        boolean needsVoter =
                switch (call.policy().servedBy()) {
                    case VOTERS -> true;
                    case READERS -> !call.processor().settings().learnerReads();
                    case ALL, ALL_WITHOUT_QUORUM -> false;
                };
        if (needsVoter && call.member().isManualLearner()) return EtcdError.NOT_SUPPORTED_FOR_LEARNER; // spec M-14
        return call.caller().apiVersionIsUtf8() ? null : EtcdError.INVALID_CLIENT_API_VERSION;
    }

    /** Runs the remaining steps of a unary call. The future fails only with {@link RpcException}. */
    <T> CompletableFuture<T> serve(Function<ResponseBody, T> responseEncoder) {
        encoder = responseEncoder;
        return start(() -> reserveMemory(call.operation().request()));
    }

    /**
     * Runs steps 2 to 4 for a streaming call, and completes when it is admitted. Each of its requests then becomes a
     * nested call.
     *
     * @param waiting the request that the stream holds while its token is verified; null if the token needs no
     *     verification
     */
    CompletableFuture<?> admitStream(@Nullable Message waiting) {
        return start(waiting == null ? () -> afterPause(this::admit) : () -> reserveMemory(waiting));
    }

    /** Step 2: holds the memory of the request until there is a response. */
    private void reserveMemory(Message request) {
        if (call.hasEnded()) return;
        if (!call.tryReserve(request)) call.fail(RpcException.noMemory());
        else afterPause(this::verifyToken);
    }

    private void afterPause(Runnable step) {
        var postponement = call.postponement;
        if (postponement == null || !postponement.pauses()) {
            step.run();
            return;
        }
        after(postponement.end(), done -> {
            call.processor().failover.check(call, () -> true);
            if (call.hasEnded()) call.releaseRequest();
            else step.run();
        });
    }

    /**
     * Step 3: checks the signature of a JWT that is not cached, on a pool. Until then the call uses the share of its
     * certificate or address, so that a flood of invalid tokens delays only itself.
     */
    private void verifyToken() {
        if (!call.processor().authenticator.needsVerification(call.caller())) {
            admit();
            return;
        }
        runOn(Work.VERIFY, () -> {
            var verified = call.processor().authenticator.verify(call.caller(), call.executor(Work.VERIFY));
            after(verified, done -> {
                call.identifyAgain();
                admit();
            });
        });
    }

    /** Step 4: shows the call to the {@link CallListener}s, which may reject it or make it wait. */
    private void admit() {
        var wait = call.observers().admit(call);
        if (wait == null) onAdmitted();
        else after(wait.thenRunAsync(() -> {}, call.processor().system().executionContext()), done -> onAdmitted());
    }

    private void onAdmitted() {
        if (call.hasEnded() || call.observers().isStream()) {
            call.releaseRequest();
            if (!call.hasEnded()) call.result().complete(Done.getInstance());
        } else {
            validate();
        }
    }

    /** Step 5: rejects a request that is malformed in any state. */
    private void validate() {
        call.processor().failover.requireStore(call);
        call.operation()
                .validate(
                        call.isNested()
                                ? NO_LIMITS
                                : call.processor().settings().limits());
        authorize();
    }

    /**
     * Step 6: waits until the member's state is as recent as the operation needs, and checks the permissions in that
     * state. A member may lag behind a new token or a new permission, so it catches up before it rejects a token or a
     * write.
     */
    private void authorize() {
        var consistency = call.policy().consistency();
        if (consistency == Consistency.LINEARIZABLE || consistency == Consistency.REPLICATED) {
            catchUp(consistency);
            return;
        }
        try {
            call.permissions();
        } catch (RequestException denied) {
            if (call.isWrite() && denied.error() != EtcdError.INVALID_AUTH_TOKEN) catchUp(Consistency.REPLICATED);
            else after(call.awaitToken(), done -> authorizeNow());
            return;
        }
        boolean proposes = call.isWrite() && !call.isNested() && call.term == 0 && consistency != Consistency.LEADER;
        if (proposes && call.processor().failover.mayGetStuck()) catchUp(Consistency.REPLICATED);
        else if (call.operation().isCurrentOnLeader()) awaitAnnounced();
        else awaitFeature(VERSION_POLLS);
    }

    /**
     * Waits for the entries that a follower may have committed before this leader. The call needs no quorum, so it also
     * goes on if that fails.
     */
    private void awaitAnnounced() {
        var status = call.member().status();
        Runnable next = () -> run(this::authorizeNow);
        if (status.announcedIndex() <= status.commitIndex()) next.run();
        else ReadIndexWait.start(call, Consistency.LINEARIZABLE, next, failure -> next.run());
    }

    /**
     * Waits for the read index, and so for an election. The client's call has had no effect yet, and may be refused.
     */
    private void catchUp(Consistency consistency) {
        if (call.isNested() && !opensStream) {
            awaitReadIndex(consistency, this::awaitListeners);
            return;
        }
        var failover = call.processor().failover;
        failover.add(call);
        ReadIndexWait.start(
                call,
                consistency,
                () -> run(failover.remove(call) ? this::awaitListeners : call::releaseRequest),
                failure -> {
                    failover.remove(call);
                    completeExceptionally(failure);
                });
    }

    /** The state of a standby is current only when it also has the changes of its source. */
    private void awaitListeners() {
        var wait = call.observers().catchUp(call);
        if (wait == null) authorizeNow();
        else after(wait, done -> authorizeNow());
    }

    private void authorizeNow() {
        call.permissions();
        awaitFeature(VERSION_POLLS);
    }

    /**
     * Step 7: requires that all members support the operation. A new, restored or upgraded cluster needs a moment to
     * decide its version, so this polls for a while.
     */
    private void awaitFeature(int pollsLeft) {
        var feature = call.policy().feature() == Feature.ETCD && call.hasRequestId()
                ? Feature.EXTENSIONS
                : call.policy().feature();
        if (feature == Feature.ETCD || call.member().state().members().allows(feature)) {
            intercept();
            return;
        }
        EtcdError.NOT_CAPABLE.throwIf(pollsLeft == 0 || someMemberLacks(feature));
        after(call.processor().delay(VERSION_POLL_INTERVAL), done -> awaitFeature(pollsLeft - 1));
    }

    /** Returns whether the cluster has decided its version, and some member is not known to support the feature. */
    private boolean someMemberLacks(Feature feature) {
        var member = call.member();
        var members = member.state().members();
        if (members.version() == null) return false;
        return members.all().stream().anyMatch(each -> {
            var version = each.getID() == member.memberId()
                    ? member.state().options().version()
                    : member.connections().versionOf(each.getID());
            return version == null || !version.has(feature);
        });
    }

    /** Step 8: shows the operation to the {@link CallListener}s, which may make it wait, or serve it themselves. */
    private void intercept() {
        var response = call.observers().intercept(call);
        if (response == null) schedule();
        else after(response, served -> served.map(call::body).ifPresentOrElse(this::complete, this::schedule));
    }

    /**
     * Step 9: waits for the call's turn. A command needs room in the log, and the {@link Proposer} checks the alarms
     * for it. Any other operation needs a thread, unless it is a lookup.
     */
    private void schedule() {
        if (call.operation() instanceof Command command) {
            after(call.processor().proposer.awaitRoom(command, call), permit -> {
                logPermit = permit;
                execute(Work.LOOKUP);
            });
        } else if (blockingAlarm() == null) {
            awaitThread();
        } else {
            // Another member may have acknowledged the end of the alarm.
            awaitReadIndex(Consistency.REPLICATED, () -> {
                RequestException.throwIfError(blockingAlarm());
                awaitThread();
            });
        }
    }

    private @Nullable EtcdError blockingAlarm() {
        return call.member().state().alarms().check(call.policy().blockedBy());
    }

    private void awaitThread() {
        var work = call.operation().cost(call.state()).work();
        runOn(work, () -> execute(work));
    }

    /** Step 10: does the work, which ends with {@link #complete} or {@link #completeExceptionally}. */
    private void execute(Work work) {
        switch (call.operation()) {
            case StreamOperation stream when opensStream -> call.result().complete(stream.open(call));
            case Command command ->
                call.processor().proposer.propose(command, call, this, Objects.requireNonNull(logPermit));
            case Query query -> new QueryRunner(query, call, this).start();
            case Procedure procedure -> {
                long begin = call.nanoTime();
                var response = procedure.execute(call);
                if (work != Work.LOOKUP) call.times().add(CallContext.Phase.READ, call.nanoTime() - begin);
                after(response, message -> complete(call.body(message)));
            }
            default -> throw new IllegalArgumentException(call.operation().getClass() + " has no single response");
        }
    }

    /**
     * Ends the steps with a response. This often runs on the applier's thread, for which all writes wait, so a small
     * response moves to the event loop of its connection. A large one stays on the pool that has read it, because it
     * would hold up other connections.
     */
    void complete(ResponseBody body) {
        var eventLoop = call.caller().origin().eventLoop();
        if (call.isNested()) {
            run(() -> call.result().complete(encoder.apply(body)));
        } else if (eventLoop != null && body.sizeBytes() <= MAX_ENCODED_ON_LOOP_BYTES) {
            eventLoop.run(() -> respond(body));
        } else {
            respond(body);
        }
    }

    /**
     * Step 11: encodes the response and ends the call. From here on the response holds the memory, in place of the
     * request.
     */
    private void respond(ResponseBody body) {
        call.releaseRequest();
        if (call.remainingNanos() < 0) call.fail(EtcdError.DEADLINE_EXCEEDED);
        try {
            if (!call.hasEnded()) {
                body.resize(body.sizeBytes());
                var encoded = encoder.apply(body);
                if (call.end(GrpcStatus.OK, body) && call.result().complete(encoded)) return;
            }
        } catch (Throwable e) {
            call.fail(call.responseError(e));
        }
        body.close();
    }

    /** Ends the steps with a failure. */
    void completeExceptionally(Throwable failure) {
        if (logPermit != null) logPermit.release(false, 0);
        if (call.isNested()) {
            call.result().completeExceptionally(failure);
        } else {
            call.releaseRequest();
            var error = clientError(failure);
            if (error.is(EtcdError.STORE_CORRUPT) && !call.isWrite()) {
                call.processor().failover.onCorruptStore(call);
            } else {
                call.fail(error);
            }
        }
    }

    // How a step leads to the next.

    @SuppressWarnings("unchecked") // each call.caller() knows what its steps produce
    private <T> CompletableFuture<T> start(Runnable firstStep) {
        run(firstStep);
        return (CompletableFuture<T>) call.result();
    }

    /** Runs a step on this thread. If it throws, the steps end with that failure. */
    void run(Runnable step) {
        try {
            step.run();
        } catch (Throwable e) {
            completeExceptionally(e);
        }
    }

    /**
     * Runs a lookup at once, and other work on its pool when it is the client's turn. The step is dropped if the client
     * goes.
     */
    void runOn(Work work, Runnable step) {
        if (work == Work.LOOKUP) {
            step.run();
            return;
        }
        var ran = call.processor().scheduler().submit(call, work, () -> {
            run(step);
            return Done.getInstance();
        });
        after(ran, done -> {});
    }

    /** Runs a step with the value of a stage. If the stage fails, the steps end with that failure. */
    <T> void after(CompletionStage<T> stage, Consumer<T> step) {
        var future = stage.toCompletableFuture();
        if (future.state() == Future.State.SUCCESS) {
            step.accept(future.resultNow());
            return;
        }
        Stages.onOutcome(future, (value, failure) -> {
            if (failure == null) run(() -> step.accept(value));
            else completeExceptionally(failure);
        });
    }

    /** Runs a step once this member has applied everything that was committed before (spec RG-1). */
    void awaitReadIndex(Consistency consistency, Runnable step) {
        ReadIndexWait.start(call, consistency, () -> run(step), this::completeExceptionally);
    }

    private RpcException clientError(Throwable failure) {
        var error = RpcException.of(failure);
        if (error.is(EtcdError.CANCELED) && call.remainingNanos() < 0) {
            return new RpcException(EtcdError.DEADLINE_EXCEEDED);
        }
        if ((error.is(EtcdError.CANCELED) || error.is(EtcdError.TOO_MANY_REQUESTS)) && call.isAbandoned()) {
            return new RpcException(GrpcStatus.CONTEXT_CANCELED);
        }
        return call.policy().kind() == Operation.Kind.LOCK ? error.asLockError() : error;
    }

    // Nested calls.

    /** Runs a nested call whose response is small. */
    <R extends Message> CompletableFuture<R> serveNested(Class<R> responseType) {
        encoder = body -> body.toSmall(responseType);
        return start(this::validate);
    }

    /** Runs a {@link StreamOperation} as a nested call, with all its checks, and returns its responses. */
    static Source<ResponseBody, NotUsed> open(Call parent, StreamOperation stream) {
        var call = parent.nested(stream, parent.caller());
        if (!call.tryReserve(stream.request())) return Source.failed(RpcException.noMemory());
        var steps = new CallSteps(call);
        steps.opensStream = true;
        var opened = steps.<Source<ResponseBody, NotUsed>>start(steps::validate).handle((responses, failure) -> {
            // The request is held until now even if the client has gone. An endless stream has a budget of its own.
            if (stream.isEndless()) call.releaseRequest();
            else call.onClose(call::releaseRequest);
            return failure == null
                    ? responses.map(new PermissionGuard(call, steps::clientError)::pass)
                    : Source.<ResponseBody>failed(steps.clientError(failure));
        });
        return Source.completionStageSource(opened).mapMaterializedValue(stage -> NotUsed.getInstance());
    }
}

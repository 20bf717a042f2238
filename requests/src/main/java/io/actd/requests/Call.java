package io.actd.requests;

import com.google.protobuf.Message;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Feature;
import io.actd.protocol.RequestException;
import io.actd.requests.scheduler.LogAdmission;
import io.actd.statemachine.operation.AuthInfo;
import io.actd.statemachine.operation.Command;
import io.actd.statemachine.operation.Operation;
import io.actd.statemachine.operation.Operation.Consistency;
import io.actd.statemachine.operation.Operation.Work;
import io.actd.statemachine.operation.Query;
import io.actd.statemachine.operation.RequestLimits;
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
 * One operation in progress. Every request of every transport goes through the numbered steps below, in this order:
 *
 * <pre>
 *   accept → reserve memory → verify token → admit → validate → authorize → await feature → schedule → execute → respond
 * </pre>
 *
 * <p>Each step ends by calling the next one, at once if it has nothing to wait for. The steps act only on what the {@link Operation}
 * declares. A step rejects the request by throwing. The steps may run on different threads, but never at the same time. What
 * the steps and the operation know about the call is in {@link CallContext}.
 *
 * <p>An operation may start other operations, as a lock starts a transaction. Each of them is a nested call. It begins at the step
 * "validate", and shares the lifetime, the priority and the memory of the client's call.
 *
 * <p>A deadline usually sets no timer, because queues drop late calls, the log has its own timeout (spec OP-61), and gRPC clients
 * enforce their deadlines themselves. The public methods are thread-safe.
 */
public final class Call extends CallContext {
    /** The limits for a nested call, whose shape no client has chosen. */
    private static final RequestLimits NO_LIMITS = new RequestLimits(Integer.MAX_VALUE, Integer.MAX_VALUE, 0);

    private static final int MAX_ENCODED_ON_LOOP_BYTES = 16 << 10;

    private static final int VERSION_POLLS = 100;
    private static final Duration VERSION_POLL_INTERVAL = Duration.ofMillis(50);

    /** The client's call, which is this one unless this one is nested. */
    private final Call root;

    /** What the steps of this call produce for whoever has started them. */
    private final CompletableFuture<Object> result = new CompletableFuture<>();

    /** The only term in which this member may append the command, as its leader; 0 for any. */
    long term;

    // Each of these is set by one step and read by later ones.
    private Function<ResponseBody, ?> encoder = Function.identity();
    private LogAdmission.@Nullable Permit logPermit;
    private boolean opensStream;
    private boolean blocking;

    private Call(
            RequestProcessor processor, Operation operation, Caller caller, Observers observers, @Nullable Call root) {
        super(processor, operation, caller, observers, root);
        this.root = root == null ? this : root;
    }

    /** Creates a call that the member makes itself. No metric and no listener sees it. */
    static Call ofMember(RequestProcessor processor, Operation operation, Caller member, long term) {
        var call = new Call(processor, operation, member, Observers.NONE, null);
        call.term = term;
        return call;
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
        var refusal = call.refusal();
        if (malformedMetadata != null) call.fail(RpcException.of(malformedMetadata));
        else if (refusal != null) call.fail(refusal);
        return call;
    }

    private @Nullable EtcdError refusal() {
        boolean needsVoter =
                switch (policy.servedBy()) {
                    case VOTERS -> true;
                    case READERS -> !processor.settings().learnerReads();
                    case ALL, ALL_WITHOUT_QUORUM -> false;
                };
        if (needsVoter && member().isManualLearner()) return EtcdError.NOT_SUPPORTED_FOR_LEARNER; // spec M-14
        var outOfService = serviceError();
        if (outOfService != null) return outOfService;
        if (!caller.apiVersionIsUtf8()) return EtcdError.INVALID_CLIENT_API_VERSION;
        return caller.requireLeader() && !member().status().hasLeader() ? EtcdError.NO_LEADER : null; // spec MD-2
    }

    /** Runs the remaining steps of a unary call. The future fails only with {@link RpcException}. */
    <T> CompletableFuture<T> serve(Function<ResponseBody, T> responseEncoder) {
        encoder = responseEncoder;
        return start(() -> reserveMemory(operation.request()));
    }

    /**
     * Runs steps 2 to 4 for a streaming call, and completes when it is admitted. Each of its requests then becomes a nested call.
     *
     * @param waiting the request that the stream holds while its token is verified; null if the token needs no verification
     */
    CompletableFuture<?> admitStream(@Nullable Message waiting) {
        return start(waiting == null ? this::admit : () -> reserveMemory(waiting));
    }

    /** Step 2: holds the memory of the request until there is a response. */
    private void reserveMemory(Message request) {
        if (hasEnded()) return;
        if (tryReserve(request)) verifyToken();
        else fail(RpcException.noMemory());
    }

    /**
     * Step 3: checks the signature of a JWT that is not cached, on a pool. Until then the call uses the share of its certificate or
     * address, so that a flood of invalid tokens delays only itself.
     */
    private void verifyToken() {
        if (!processor.authenticator().needsVerification(caller)) {
            admit();
            return;
        }
        runOn(Work.VERIFY, () -> {
            processor.authenticator().verify(caller);
            identifyAgain();
            admit();
        });
    }

    /** Step 4: shows the call to the {@link CallListener}s, which may reject it or make it wait. */
    private void admit() {
        var wait = observers.admit(this);
        if (wait == null) onAdmitted();
        else after(wait.thenRunAsync(() -> {}, processor.system().executionContext()), done -> onAdmitted());
    }

    private void onAdmitted() {
        if (hasEnded() || observers.isStream()) {
            releaseRequest();
            if (!hasEnded()) result.complete(Done.getInstance());
        } else {
            validate();
        }
    }

    /** Step 5: rejects a request that is malformed in any state. */
    private void validate() {
        RequestException.throwIfError(serviceError());
        operation.validate(isNested() ? NO_LIMITS : processor.settings().limits());
        authorize();
    }

    /**
     * Step 6: waits until the member's state is as recent as the operation needs, and checks the permissions in that state. A member
     * may lag behind a new token or a new permission, so it catches up before it rejects a token or a write.
     */
    private void authorize() {
        if (policy.consistency() != Consistency.SERIALIZABLE) {
            awaitReadIndex(policy.consistency(), this::authorizeNow);
            return;
        }
        try {
            permissions();
        } catch (RequestException denied) {
            if (isWrite() && denied.error() != EtcdError.INVALID_AUTH_TOKEN)
                awaitReadIndex(Consistency.REPLICATED, this::authorizeNow);
            else after(awaitToken(), done -> authorizeNow());
            return;
        }
        awaitFeature(VERSION_POLLS);
    }

    private void authorizeNow() {
        permissions();
        awaitFeature(VERSION_POLLS);
    }

    /**
     * Step 7: requires that all members support the operation. A new, restored or upgraded cluster needs a moment to decide its
     * version, so this polls for a while.
     */
    private void awaitFeature(int pollsLeft) {
        var feature = policy.feature() == Feature.ETCD && hasRequestId() ? Feature.EXTENSIONS : policy.feature();
        if (feature == Feature.ETCD || member().state().members().allows(feature)) {
            schedule();
            return;
        }
        EtcdError.NOT_CAPABLE.throwIf(pollsLeft == 0 || someMemberLacks(feature));
        after(processor.delay(VERSION_POLL_INTERVAL), done -> awaitFeature(pollsLeft - 1));
    }

    /** Returns whether the cluster has decided its version, and some member is not known to support the feature. */
    private boolean someMemberLacks(Feature feature) {
        var member = member();
        var members = member.state().members();
        if (members.version() == null) return false;
        return members.all().stream().anyMatch(each -> {
            var version = each.getID() == member.memberId()
                    ? member.state().serverVersion()
                    : member.connections().versionOf(each.getID());
            return version == null || !version.has(feature);
        });
    }

    /**
     * Step 8: waits for the call's turn. A command needs room in the log, and the {@link Proposer} checks the alarms for it. Any other
     * operation needs a thread, unless it is a lookup.
     */
    private void schedule() {
        if (operation instanceof Command command) {
            after(processor.proposer().awaitRoom(command, this), permit -> {
                logPermit = permit;
                execute(Work.LOOKUP);
            });
        } else {
            RequestException.throwIfError(member().state().alarms().check(policy.blockedBy()));
            var work = operation.cost(state()).work();
            runOn(work, () -> execute(work));
        }
    }

    /** Step 9: does the work, which ends with {@link #complete} or {@link #completeExceptionally}. */
    private void execute(Work work) {
        switch (operation) {
            case StreamOperation stream when opensStream -> result.complete(stream.open(this));
            case Command command -> processor.proposer().propose(command, this, Objects.requireNonNull(logPermit));
            case Query query -> new QueryRunner(query, this).start();
            case Procedure procedure -> {
                long begin = nanoTime();
                var response = procedure.execute(this);
                if (work != Work.LOOKUP) times.add(CallTimes.Phase.READ, nanoTime() - begin);
                after(response, message -> complete(body(message)));
            }
            default -> throw new IllegalArgumentException(operation.getClass() + " has no single response");
        }
    }

    /**
     * Ends the steps with a response. This often runs on the applier's thread, for which all writes wait, so a small response moves to
     * the event loop of its connection. A large one stays on the pool that has read it, because it would hold up other connections.
     */
    void complete(ResponseBody body) {
        var eventLoop = caller.origin().eventLoop();
        if (isNested()) run(() -> result.complete(encoder.apply(body)));
        else if (eventLoop != null && body.sizeBytes() <= MAX_ENCODED_ON_LOOP_BYTES)
            eventLoop.execute(() -> respond(body));
        else respond(body);
    }

    /** Step 10: encodes the response and ends the call. From here on the response holds the memory, in place of the request. */
    private void respond(ResponseBody body) {
        releaseRequest();
        if (remainingNanos() < 0) fail(EtcdError.DEADLINE_EXCEEDED);
        try {
            if (!hasEnded()) {
                body.resize(body.sizeBytes());
                var encoded = encoder.apply(body);
                if (end(GrpcStatus.OK, body) && result.complete(encoded)) return;
            }
        } catch (Throwable e) {
            fail(responseErrors().apply(e));
        }
        body.close();
    }

    /** Ends the steps with a failure. */
    void completeExceptionally(Throwable failure) {
        if (logPermit != null) logPermit.release(false, 0);
        if (isNested()) {
            result.completeExceptionally(failure);
        } else {
            releaseRequest();
            fail(clientError(failure));
        }
    }

    // How a step leads to the next.

    @SuppressWarnings("unchecked") // each caller knows what its steps produce
    private <T> CompletableFuture<T> start(Runnable firstStep) {
        run(firstStep);
        return (CompletableFuture<T>) result;
    }

    /** Runs a step on this thread. If it throws, the steps end with that failure. */
    void run(Runnable step) {
        try {
            step.run();
        } catch (Throwable e) {
            completeExceptionally(e);
        }
    }

    /** Runs a lookup at once, and other work on its pool when it is the client's turn. The step is dropped if the client goes. */
    void runOn(Work work, Runnable step) {
        if (work == Work.LOOKUP) {
            step.run();
            return;
        }
        var ran = processor.scheduler().submit(this, work, () -> {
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
        future.handle((value, failure) -> {
            if (failure == null) run(() -> step.accept(value));
            else completeExceptionally(failure);
            return null;
        });
    }

    /** Runs a step once this member has applied everything that was committed before (spec RG-1). */
    void awaitReadIndex(Consistency consistency, Runnable step) {
        ReadIndexWait.start(this, consistency, () -> run(step), this::completeExceptionally);
    }

    // The end of the client's call.

    /** Ends the client's call at once, unless it has ended. Any thread may do this while a step is still running. */
    void fail(RpcException failure) {
        if (end(failure.status(), null)) root.result.completeExceptionally(failure);
    }

    void fail(EtcdError error) {
        fail(new RpcException(error));
    }

    /** Ends a streaming call that has sent its last response. */
    void endStream() {
        end(GrpcStatus.OK, null);
    }

    /** Every call ends here. Returns false if it had ended before. */
    private boolean end(GrpcStatus status, @Nullable ResponseBody unaryResponse) {
        if (!ended.complete(status)) return false;
        observers.end(root, status, unaryResponse);
        return true;
    }

    /**
     * Declares that the call may wait indefinitely, and that it has reserved its memory with {@link #reserve}. From now on it fails
     * if its client goes away, and for the same reasons as an endless stream. Then {@code onFailure} runs.
     */
    public void markBlocking(Runnable onFailure) {
        root.blocking = true;
        releaseRequest();
        onFailure(failure -> onFailure.run());
        var lifetime = caller.origin().lifetime();
        if (lifetime != null) lifetime.cancelled().thenRun(() -> fail(new RpcException(GrpcStatus.CONTEXT_CANCELED)));
        processor.failAtDeadline(this);
        processor.failWithoutLeader(this);
        processor.failOnStop(this);
    }

    /** Returns whether the call has waited for another client, as a lock does. */
    public boolean isBlocking() {
        return blocking;
    }

    private RpcException clientError(Throwable failure) {
        var error = RpcException.of(failure);
        if (error.is(EtcdError.TOO_MANY_REQUESTS) && isAbandoned())
            return new RpcException(GrpcStatus.CONTEXT_CANCELED);
        return policy.audit() == Operation.AuditKind.LOCK ? error.asLockError() : error;
    }

    /** Maps a failure to send the response. After a write, any other error would imply that the write was not applied. */
    Function<Throwable, RpcException> responseErrors() {
        Function<Throwable, RpcException> logged = RpcException::of;
        return isWrite() ? logged.andThen(cause -> new RpcException(EtcdError.RESPONSE_DROPPED)) : logged;
    }

    // Nested calls.

    private Call nested(Operation other, Caller as) {
        return new Call(processor, other, as, observers, root);
    }

    /**
     * Runs another operation for the same caller, with all its checks. Its response must be small. Dependent stages may run on the
     * applier's thread, and must not block.
     */
    public <R extends Message> CompletableFuture<R> execute(Operation other, Class<R> responseType) {
        return nested(other, caller).serveNested(responseType);
    }

    /** Like {@link #execute(Operation, Class)}, for a user whose token need not be valid any more. */
    public <R extends Message> CompletableFuture<R> executeAs(AuthInfo user, Operation other, Class<R> responseType) {
        var trusted = Caller.of(caller.origin(), new Caller.Credentials.Trusted(user));
        return nested(other, trusted).serveNested(responseType);
    }

    private <R extends Message> CompletableFuture<R> serveNested(Class<R> responseType) {
        encoder = body -> body.toSmall(responseType);
        return start(this::validate);
    }

    /** Runs a {@link StreamOperation} for the same caller, with all its checks, and returns its responses. */
    Source<ResponseBody, NotUsed> open(StreamOperation stream) {
        var call = nested(stream, caller);
        call.opensStream = true;
        if (!call.tryReserve(stream.request())) return Source.failed(RpcException.noMemory());
        var opened = call.<Source<ResponseBody, NotUsed>>start(call::validate).handle((responses, failure) -> {
            // The request is held until now even if the client has gone. An endless stream has a budget of its own.
            if (stream.isEndless()) call.releaseRequest();
            else onClose(call::releaseRequest);
            return failure == null ? responses : Source.<ResponseBody>failed(call.clientError(failure));
        });
        return Source.completionStageSource(opened).mapMaterializedValue(stage -> NotUsed.getInstance());
    }

    /** Throws {@link RequestException} unless the caller may make this request now. */
    public void authorize(Operation other) {
        nested(other, caller).permissions();
    }
}

package io.actd.requests;

import com.google.protobuf.Message;
import io.actd.actors.api.ReadTask;
import io.actd.actors.api.ResponseCallback;
import io.actd.actors.member.MemberApi;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.persistence.environment.MemoryBudgets.Budget;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Feature;
import io.actd.protocol.Outcome;
import io.actd.protocol.RequestException;
import io.actd.protocol.RequestId;
import io.actd.requests.scheduler.Client;
import io.actd.requests.scheduler.Flow;
import io.actd.requests.scheduler.Requester;
import io.actd.statemachine.auth.AuthChecks;
import io.actd.statemachine.operation.AuthInfo;
import io.actd.statemachine.operation.Command;
import io.actd.statemachine.operation.Operation;
import io.actd.statemachine.operation.Operation.Consistency;
import io.actd.statemachine.operation.Permissions;
import io.actd.statemachine.operation.State;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.Done;
import org.jspecify.annotations.Nullable;

/**
 * One operation in progress, and what it may use. An operation that another one has started shares the lifetime, the priority and
 * the trace of the client's call. Thread-safe.
 *
 * <p>A deadline sets no timer: queues drop late calls, the log has its request timeout (spec OP-61), and clients enforce
 * their own deadlines. {@link #markBlocking} changes that.
 */
public final class Call implements Requester {
    /** Spec W-29. */
    private static final int CHECKS_WITHOUT_LEADER = 3;

    final Operation operation;
    final Operation.Policy policy;
    /** The client's call, which may be this one. */
    final Call root;
    /** Completes with the response of the client's call, with null if that was a stream, or with an {@link RpcException}. */
    final CompletableFuture<@Nullable Message> outcome;
    /** Accounts for the request while any step refers to it. */
    final MemoryBudgets.Reservation requestMemory;

    private final RequestProcessor processor;
    private final Caller caller;
    private final CallTimes times;
    private final long startNanos;

    // Each is set by one step, and read by later ones.
    RequestMetrics.@Nullable Trace trace;
    /** The only term in which this member may append the command, as its leader; 0 for any. */
    long term;
    /** Whether the call has waited for another client, as a lock does. */
    boolean blocking;

    volatile Observers observers = Observers.NONE;

    private @Nullable AuthChecks permissions;
    private @Nullable Client client;
    private MemoryBudgets memory;

    Call(RequestProcessor processor, Operation operation, Caller caller, @Nullable Call root) {
        this.processor = processor;
        this.operation = operation;
        this.policy = operation.policy();
        this.caller = caller;
        this.root = root == null ? this : root;
        this.outcome = root == null ? new CompletableFuture<>() : root.outcome;
        this.times = root == null ? new CallTimes() : root.times;
        this.startNanos =
                root != null ? root.startNanos : nanoTime() - caller.origin().queuedNanos();
        this.memory = root != null ? root.memory : clientMemory();
        this.requestMemory = requestShare().reserve();
    }

    /**
     * An admitted request is charged to the share in which the transport has found room, even if its client turns out to be another.
     * Otherwise that share would never fill up, and would admit requests without limit.
     */
    private MemoryBudgets.Share requestShare() {
        var lifetime = caller.origin().lifetime();
        boolean admitted = lifetime != null && lifetime.admittedBytes().get() > 0;
        return admitted ? caller.memory(Budget.CALLS, memory) : memory(Budget.CALLS);
    }

    /** If the transport has found the user, the token is not validated again for this. */
    private MemoryBudgets clientMemory() {
        var view = Objects.requireNonNullElse(caller.origin().memory(), processor.memory());
        var owner = view.client() instanceof Client known && known.kind() == Client.Kind.USER ? known : client();
        return view.forClient(owner, policy.priority().isPrivileged());
    }

    /** Verifies the JWT of the client's call. From then on the call uses the share of its user, if the token is valid. */
    Done verifyToken() {
        processor.authenticator.verify(caller);
        client = null;
        memory = clientMemory();
        return Done.getInstance();
    }

    /** Returns what the call does. For a stream, it is the operation of an empty request. */
    public Operation operation() {
        return operation;
    }

    /** Returns the policy of the operation. */
    public Operation.Policy policy() {
        return policy;
    }

    /** Returns when the client's request arrived, on the member's clock. */
    public long startNanos() {
        return startNanos;
    }

    /** Returns whether the call has waited for another client, as a lock does. */
    public boolean isBlocking() {
        return blocking;
    }

    /** Returns the user, or else the name in the certificate; null if there is neither, or if the token is invalid. */
    public @Nullable String userName() {
        return processor.authenticator.userName(caller);
    }

    /** Returns the observers of the client's call. */
    public CallListener.Observer observers() {
        return root.observers;
    }

    /** Returns the client and its metadata. */
    public Caller caller() {
        return caller;
    }

    /** Returns whose share the call uses. */
    public Client client() {
        var known = root.client;
        if (known == null) {
            known = processor.client(root.caller);
            root.client = known;
        }
        return known;
    }

    @Override
    public Flow flow() {
        return new Flow(root.policy.priority(), client(), caller.connection());
    }

    /** Returns the executor for a step that reads the store. Tasks run in fair order, and are never dropped. */
    public Executor executor(Operation.Work work) {
        return processor.scheduler().executor(this, work);
    }

    /** Returns where the time of the client's call has gone so far. */
    public CallTimes times() {
        return times;
    }

    @Override
    public void onDequeued(long waitedNanos) {
        times.add(CallTimes.Phase.QUEUE, waitedNanos);
        processor.metrics().recordQueued(root.policy.priority(), waitedNanos);
    }

    <T> T timeRead(Supplier<T> step) {
        long startNanos = nanoTime();
        try {
            return step.get();
        } finally {
            times.add(CallTimes.Phase.READ, nanoTime() - startNanos);
        }
    }

    long nanoTime() {
        return state().clock().nanoTime();
    }

    /** Returns the member that serves the call. */
    public MemberApi member() {
        return processor.member;
    }

    /** Returns the applied state. Do not keep it, because a snapshot replaces it. */
    public State state() {
        return member().state().current();
    }

    /** Returns the processor, for its settings and for what all calls share. */
    public RequestProcessor processor() {
        return processor;
    }

    /** Returns the caller's share of a memory budget. */
    public MemoryBudgets.Share memory(Budget budget) {
        return memory.of(budget);
    }

    /** Returns an empty reservation for a long-lived call, which must be closed. Each denial is counted and logged as this limit. */
    public MemoryBudgets.Reservation reserve(Budget budget, Limit limit) {
        var limits = processor.limits();
        Object address = Objects.requireNonNullElse(caller.origin().address(), "");
        return memory(budget).reserve(deniedBytes -> limits.onExceeded(limit, address));
    }

    /** Authorizes the operation, unless no user or role has changed since the last time, and returns the permissions. */
    public Permissions permissions() {
        var checked = permissions;
        if (checked != null && checked.auth() == member().state().auth()) return checked;
        var mode = policy.audit() == Operation.AuditKind.READ ? AuthChecks.Mode.CURRENT_REVISION : AuthChecks.Mode.FULL;
        checked = processor.authenticator.permissions(
                caller,
                policy.priority() == Operation.Priority.STATUS,
                operation instanceof Command ? AuthChecks.Mode.PRELIMINARY : mode,
                this::onIdentified);
        if (checked.auth().enabled()) operation.authorize(checked, state());
        permissions = checked;
        return checked;
    }

    /** Saves {@link #client} a second validation of the token, and corrects it if this member did not know the token at first. */
    void onIdentified(AuthInfo identity) {
        if (caller.credentials() instanceof Caller.Credentials.Presented
                && !identity.user().isEmpty()) root.client = new Client(Client.Kind.USER, identity.user());
    }

    /** Throws {@link RequestException} unless the caller may make this request now. */
    public void authorize(Operation other) {
        new Call(processor, other, caller, root).permissions();
    }

    /** Completes once this member can validate the caller's token, which another member may have issued a moment ago. */
    public CompletableFuture<?> awaitToken() {
        return processor.authenticator.isTokenAhead(caller) ? awaitReadIndex(Consistency.LINEARIZABLE) : Stages.DONE;
    }

    /** Completes once everything committed before is applied here (spec RG-1). It tries again once if the leader changes. */
    CompletableFuture<?> awaitReadIndex(Consistency consistency) {
        var ready = new CompletableFuture<Done>();
        long startNanos = nanoTime();
        member().linearizableRead(new ReadTask() {
            private boolean retried;

            @Override
            public void run() {
                times.add(CallTimes.Phase.READ_INDEX, nanoTime() - startNanos);
                ready.complete(Done.getInstance());
            }

            @Override
            public void reject(EtcdError error) {
                if (error == EtcdError.LEADER_CHANGED && !retried) {
                    retried = true;
                    member().linearizableRead(this);
                    return;
                }
                times.add(CallTimes.Phase.READ_INDEX, nanoTime() - startNanos);
                boolean likeWrite = consistency == Consistency.REPLICATED
                        && error == EtcdError.TIMEOUT
                        && !member().status().hasLeader();
                ready.completeExceptionally(new RequestException(likeWrite ? EtcdError.DEADLINE_EXCEEDED : error));
            }
        });
        return ready;
    }

    /**
     * Runs another operation for the same caller, with all its checks. Its response must be small. Dependent stages may run on the
     * applier's thread, and must not block.
     */
    public <R extends Message> CompletableFuture<R> execute(Operation other, Class<R> responseType) {
        return execute(other, caller, responseType);
    }

    /** Like {@link #execute(Operation, Class)}, for a user whose token need not be valid any more. */
    public <R extends Message> CompletableFuture<R> executeAs(AuthInfo user, Operation other, Class<R> responseType) {
        return execute(other, Caller.of(caller.origin(), new Caller.Credentials.Trusted(user)), responseType);
    }

    private <R extends Message> CompletableFuture<R> execute(Operation other, Caller as, Class<R> responseType) {
        return processor
                .process(new Call(processor, other, as, root))
                .thenApply(body -> RequestProcessor.small(body, responseType));
    }

    /** Adapts a request to the member's actors, which respond to a callback. */
    public static <R extends Message> CompletableFuture<R> ask(
            Consumer<ResponseCallback> request, Class<R> responseType) {
        var response = new CompletableFuture<R>();
        request.accept(outcome -> {
            switch (outcome) {
                case Outcome.Success(var message) -> response.complete(responseType.cast(message));
                case Outcome.Failure(var error, var detail) ->
                    response.completeExceptionally(new RequestException(error, detail));
            }
        });
        return response;
    }

    /** Runs the action when the client's call has ended, in whatever way. */
    public void onClose(Runnable action) {
        outcome.handle((response, failure) -> {
            action.run();
            return null;
        });
    }

    /** Frees the memory of a response stream. Its last messages may wait in the transport after the call has ended. */
    public void releaseWhenSent(Runnable release) {
        var lifetime = caller.origin().lifetime();
        onClose(lifetime == null ? release : () -> lifetime.released().thenRun(release));
    }

    /**
     * Declares that the call may wait indefinitely, and has reserved its memory with {@link #reserve}. From now on it fails if
     * its client goes away, or for the same reasons as an endless stream; {@code onFailure} then runs.
     */
    public void markBlocking(Runnable onFailure) {
        root.blocking = true;
        requestMemory.close();
        outcome.whenComplete((response, failure) -> {
            if (failure != null) onFailure.run();
        });
        var lifetime = caller.origin().lifetime();
        if (lifetime != null) lifetime.cancelled().thenRun(() -> fail(new RpcException(GrpcStatus.CONTEXT_CANCELED)));
        startTimers();
        processor.failOnStop(this);
    }

    /** Fails the call at its deadline, and if the caller requires a leader and consecutive checks find none (spec W-29). */
    void startTimers() {
        var scheduler = processor.system.scheduler();
        var executor = processor.system.executionContext();
        if (caller.deadlineNanos() != 0) {
            var remaining = Duration.ofNanos(Math.max(0, remainingNanos()));
            onClose(scheduler.scheduleOnce(remaining, () -> fail(EtcdError.DEADLINE_EXCEEDED), executor)::cancel);
        }
        if (!caller.requireLeader()) return;
        var withoutLeader = new AtomicInteger();
        Runnable check = () -> {
            if (member().status().hasLeader()) withoutLeader.set(0);
            else if (withoutLeader.incrementAndGet() >= CHECKS_WITHOUT_LEADER) fail(EtcdError.NO_LEADER);
        };
        var interval = processor.settings().electionTimeout();
        onClose(scheduler.scheduleWithFixedDelay(interval, interval, check, executor)::cancel);
    }

    /** Returns the error if the member is out of service for this call. An operator can still administer a full replica. */
    @Nullable
    EtcdError serviceError() {
        if (policy.priority() == Operation.Priority.STATUS) return null;
        var error = member().serviceError();
        return error == EtcdError.REPLICA_NO_SPACE && root.policy.priority() == Operation.Priority.ADMIN ? null : error;
    }

    void failIfOutOfService() {
        var error = serviceError();
        if (error != null) fail(error);
    }

    /** The request ID, if the client has sent one and this is its command, for which it counts. */
    @Nullable
    RequestId requestId() {
        var text = caller.requestId();
        if (text == null || root != this || policy.idempotence() != Operation.Idempotence.DEDUPLICATED) return null;
        var id = RequestId.parse(text);
        EtcdError.REQUEST_ID_INVALID.throwIf(id == null);
        return id;
    }

    /** What all members must support. */
    Feature feature() {
        boolean hasId = root == this
                && caller.requestId() != null
                && policy.idempotence() == Operation.Idempotence.DEDUPLICATED;
        return hasId && policy.feature() == Feature.ETCD ? Feature.EXTENSIONS : policy.feature();
    }

    @Override
    public long remainingNanos() {
        return caller.deadlineNanos() == 0
                ? Long.MAX_VALUE
                : caller.deadlineNanos() - state().clock().clientNanoTime();
    }

    /** The commands of a procedure are never abandoned, because they may undo its earlier ones. */
    @Override
    public boolean isAbandoned() {
        if (root != this && operation instanceof Command) return false;
        var lifetime = caller.origin().lifetime();
        return outcome.isDone() || (lifetime != null && lifetime.closed().isDone());
    }

    void fail(EtcdError error) {
        fail(new RpcException(error));
    }

    /** Ends the client's call at once, unless it has ended. The operation may still be running. */
    void fail(RpcException failure) {
        outcome.completeExceptionally(failure);
    }

    ResponseBody body(Message response) {
        return new MessageBody(response, memory(Budget.REPLIES).reserve());
    }

    /** Maps a failure to send the response. After a write, any other error would imply that it was not applied. */
    Function<Throwable, RpcException> responseErrors() {
        Function<Throwable, RpcException> logged = RpcException::of;
        return policy.idempotence() == Operation.Idempotence.READ_ONLY
                ? logged
                : logged.andThen(cause -> new RpcException(EtcdError.RESPONSE_DROPPED));
    }
}

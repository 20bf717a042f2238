package io.actd.requests;

import com.google.protobuf.Message;
import io.actd.actors.member.MemberApi;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.persistence.environment.MemoryBudgets.Budget;
import io.actd.protocol.EtcdError;
import io.actd.protocol.ExtensionApi;
import io.actd.protocol.RequestException;
import io.actd.protocol.RequestId;
import io.actd.protocol.api.TxnRequest;
import io.actd.requests.memory.ClientMemory;
import io.actd.requests.memory.ConnectionShare;
import io.actd.requests.scheduler.Client;
import io.actd.requests.scheduler.Flow;
import io.actd.requests.scheduler.Requester;
import io.actd.statemachine.auth.AuthChecks;
import io.actd.statemachine.auth.AuthState;
import io.actd.statemachine.kv.Txn;
import io.actd.statemachine.operation.AuthInfo;
import io.actd.statemachine.operation.Command;
import io.actd.statemachine.operation.Operation;
import io.actd.statemachine.operation.Operation.Consistency;
import io.actd.statemachine.operation.Operation.Priority;
import io.actd.statemachine.operation.Operation.RequestLimits;
import io.actd.statemachine.operation.Operation.Work;
import io.actd.statemachine.operation.Permissions;
import io.actd.statemachine.operation.State;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.apache.pekko.Done;
import org.jspecify.annotations.Nullable;

/**
 * One operation in progress: who has made it, which memory and threads it may use, and whether it has ended. This is
 * what an operation sees. {@link CallSteps} runs it.
 *
 * <p>An operation may start other operations, as a lock starts a transaction. Each of them is a nested call, which
 * shares the lifetime, the priority and the memory of the client's call. The public methods are thread-safe.
 */
@ExtensionApi
public final class Call implements CallContext, Requester {
    /** The heap that a pending call uses in addition to the bytes of its request. */
    public static final long CALL_BYTES = 1024;

    /** The additional heap for each operation of a txn. */
    private static final long OPERATION_BYTES = 150;

    /**
     * How long a stream may take to send its last responses. A client that does not read delays its end by this much.
     */
    private static final Duration DRAIN_TIMEOUT = Duration.ofSeconds(1);

    private final RequestProcessor processor;
    private final Operation operation;
    private final Operation.Policy policy;
    private final Caller caller;
    private final CompletableFuture<Object> result = new CompletableFuture<>();

    /** The only term in which this member may append the command, as its leader; 0 for any. */
    long term;

    /** Set if {@link Failover} has postponed its decision, because the client would only send the call here again. */
    volatile Failover.@Nullable Postponement postponement;

    /** Whether this nested call undoes an earlier one, and so runs even if the client has gone. */
    private boolean cleansUp;

    // These belong to the client's call, which is the root.
    private final Call root;
    private final Observers observers;
    private final CallTimes times;
    private final long startNanos;
    private final CompletableFuture<GrpcStatus> ended;

    private ClientMemory memory;
    /** Accounts for the request as long as a step refers to it. */
    private MemoryBudgets.@Nullable Reservation requestMemory;

    private @Nullable Client client;
    private @Nullable AuthChecks permissions;
    /** Null unless this is a stream or a lock, and a user has been identified. */
    private volatile @Nullable CallOwner owner;

    private boolean blocking;
    /** Null without {@link #drainBeforeFailure}. */
    private volatile @Nullable Drain drain;

    /** The failure that waits for the last responses. Guarded by this. */
    private @Nullable RpcException delayedFailure;

    /** Sends the last responses of a stream that its client resumes elsewhere. */
    @FunctionalInterface
    public interface Drain {
        /**
         * Starts to send them, without blocking.
         *
         * @param onlyIfResumable whether the stream continues instead if the client could not resume it without loss
         * @param end must run when they are sent
         */
        void start(boolean onlyIfResumable, Runnable end);
    }

    Call(RequestProcessor processor, Operation operation, Caller caller, Observers observers, @Nullable Call root) {
        this.processor = processor;
        this.operation = operation;
        this.policy = operation.policy();
        this.caller = caller;
        this.observers = observers;
        this.root = root == null ? this : root;
        this.ended = root == null ? new CompletableFuture<>() : root.ended;
        this.times = root == null ? new CallTimes() : root.times;
        this.startNanos = root == null ? nanoTime() - caller.origin().queuedNanos() : root.startNanos;
        this.memory = root == null ? clientMemory() : root.memory;
    }

    /** Creates a call that the member makes itself. No metric and no listener sees it. */
    static Call ofMember(RequestProcessor processor, Operation operation, Caller member, long term) {
        var call = new Call(processor, operation, member, Observers.NONE, null);
        call.term = term;
        return call;
    }

    /** Returns what the steps produce for whoever has started them. */
    CompletableFuture<Object> result() {
        return result;
    }

    // Nested calls.

    Call nested(Operation other, Caller as) {
        return new Call(processor, other, as, observers, root);
    }

    @Override
    public <R extends Message> CompletableFuture<R> execute(Operation other, Class<R> responseType) {
        return new CallSteps(nested(other, caller)).serveNested(responseType);
    }

    /** Like {@link #execute(Operation, Class)}, for a user whose token need not be valid any more. */
    public <R extends Message> CompletableFuture<R> executeAs(AuthInfo user, Operation other, Class<R> responseType) {
        return new CallSteps(nestedAs(user, other)).serveNested(responseType);
    }

    /** Like {@link #executeAs}, for a command that undoes an earlier one. It runs even if the client has gone. */
    public CompletableFuture<Message> cleanUp(AuthInfo user, Command undo) {
        var call = nestedAs(user, undo);
        call.cleansUp = true;
        return new CallSteps(call).serveNested(Message.class);
    }

    private Call nestedAs(AuthInfo user, Operation other) {
        return nested(other, Caller.of(caller.origin(), new Caller.Credentials.Trusted(user)));
    }

    /**
     * Checks that the caller may make this request now, without running it.
     *
     * @throws RequestException if the caller's token is invalid, or a permission is missing
     */
    public void authorize(Operation other) {
        nested(other, caller).permissions();
    }

    /**
     * Returns whether the user who has begun this stream or this wait for a lock may still make the request. The token
     * may have expired, but it counts as revoked once the user is deleted or its password is set.
     */
    public boolean isStillPermitted(Operation other) {
        var known = root.owner;
        var call = known == null ? nested(other, caller) : nestedAs(known.identity(), other);
        try {
            var auth = call.checkPermissions(AuthChecks.Mode.FULL).auth();
            return known == null || !known.isLoggedOut(auth);
        } catch (RequestException denied) {
            return false;
        }
    }

    /** Returns a nested call for the later steps of a stream, which go on after its token has expired. */
    public Call withoutToken() {
        var known = root.owner;
        return known == null ? this : nestedAs(known.identity(), operation);
    }

    // The end of the client's call.

    /**
     * Ends the client's call, unless it has ended. That happens at once, except after {@link #drainBeforeFailure}. Any
     * thread may do this while a step is still running.
     */
    void fail(RpcException failure) {
        var stream = drain;
        if (stream == null) {
            failNow(failure);
            return;
        }
        var first = firstFailure(failure);
        if (failure.status().code() != GrpcStatus.UNAVAILABLE) {
            failNow(first);
        } else if (first == failure) {
            stream.start(false, () -> failNow(failure));
            processor.delay(DRAIN_TIMEOUT).thenRun(() -> failNow(failure));
        }
    }

    /** Ends the client's call at once, because its stream can send nothing more. */
    void abort(RpcException failure) {
        failNow(firstFailure(failure));
    }

    private synchronized RpcException firstFailure(RpcException failure) {
        if (delayedFailure == null) delayedFailure = failure;
        return delayedFailure;
    }

    /**
     * Gives a stream up to a second to send its last responses before it fails with {@code UNAVAILABLE}, after which
     * clients resume it.
     */
    public void drainBeforeFailure(Drain stream) {
        drain = stream;
    }

    /** Returns what {@link #drainBeforeFailure} has set; null unless this is an open watch stream of a client. */
    @Nullable
    Drain drain() {
        return drain;
    }

    private void failNow(RpcException failure) {
        if (end(failure.status(), null)) root.result.completeExceptionally(failure);
    }

    void fail(EtcdError error) {
        fail(new RpcException(error));
    }

    /** Ends the call and notifies its observers; every call ends here. Returns false if it had ended before. */
    boolean end(GrpcStatus status, @Nullable ResponseBody unaryResponse) {
        if (!ended.complete(status)) return false;
        observers.end(root, status, unaryResponse);
        return true;
    }

    /**
     * Declares that the call may wait indefinitely, and that it has reserved its memory with {@link #reserve}. From now
     * on it fails if its client goes away, and for the same reasons as an endless stream. Then {@code onFailure} runs.
     */
    public void markBlocking(Runnable onFailure) {
        root.blocking = true;
        releaseRequest();
        onFailure(failure -> onFailure.run());
        var lifetime = caller.origin().lifetime();
        if (lifetime != null) lifetime.cancelled().thenRun(() -> fail(new RpcException(GrpcStatus.CONTEXT_CANCELED)));
        processor.failAtDeadline(this);

        processor.endWithService(this);
    }

    @Override
    public boolean isBlocking() {
        return blocking;
    }

    /**
     * Maps a failure to send the response. After a write, any other error would imply that the write was not applied.
     */
    RpcException responseError(Throwable failure) {
        var logged = RpcException.of(failure);
        return isWrite() ? new RpcException(EtcdError.RESPONSE_DROPPED) : logged;
    }

    boolean hasEnded() {
        return ended.isDone();
    }

    /** Runs the action when the client's call has ended, in whatever way. */
    public void onClose(Runnable action) {
        ended.thenRun(action);
    }

    /** Runs the action if the client's call ends with an error. */
    void onFailure(Consumer<RpcException> action) {
        ended.thenAccept(status -> {
            if (!status.equals(GrpcStatus.OK)) action.accept(new RpcException(status));
        });
    }

    /** Frees the memory of a response stream. Its last messages may wait in the transport after the call has ended. */
    public void releaseWhenSent(Runnable release) {
        var lifetime = caller.origin().lifetime();
        onClose(lifetime == null ? release : () -> lifetime.released().thenRun(release));
    }

    // The caller.

    @Override
    public Caller caller() {
        return caller;
    }

    @Override
    public Caller.Credentials clientCredentials() {
        return root.caller.credentials();
    }

    @Override
    public Client client() {
        var known = root.client;
        if (known == null) {
            known = processor.client(root.caller);
            root.client = known;
        }
        return known;
    }

    @Override
    public @Nullable String userName() {
        return processor.authenticator.userName(caller);
    }

    @Override
    public @Nullable AuthInfo identity() {
        return processor.authenticator.find(caller, member().state().auth());
    }

    @Override
    public @Nullable String tokenIssuer() {
        return processor.authenticator.tokenIssuer(root.caller);
    }

    @Override
    public Permissions permissions() {
        var checked = permissions;
        if (checked != null && checked.auth() == member().state().auth()) return checked;
        boolean readsKeys = policy.kind() == Operation.Kind.READ || policy.kind() == Operation.Kind.BACKUP;
        var mode = readsKeys ? AuthChecks.Mode.CURRENT_REVISION : AuthChecks.Mode.FULL;
        checked = checkPermissions(operation instanceof Command ? AuthChecks.Mode.PRELIMINARY : mode);
        permissions = checked;
        return checked;
    }

    /** Authorizes the operation in the current state, and returns the permissions. */
    AuthChecks checkPermissions(AuthChecks.Mode mode) {
        boolean forStatus = policy.priority() == Priority.STATUS;
        var checks = processor.authenticator.permissions(caller, forStatus, mode, this::onIdentified);
        if (checks.auth().enabled()) operation.authorize(checks, state());
        return checks;
    }

    /**
     * Records the authenticated user as the {@link #client}. That saves a second validation of the token, and corrects
     * the client if this member did not know the token at first.
     */
    private void onIdentified(AuthInfo identity, AuthState auth) {
        if (caller.credentials() instanceof Caller.Credentials.Presented presented
                && !identity.user().isEmpty()) {
            root.client = new Client(Client.Kind.USER, identity.user());
            boolean mayLast = clientKind() == Operation.Kind.LOCK || root.operation instanceof StreamOperation;
            if (mayLast && root.owner == null) {
                root.owner = CallOwner.of(identity, presented, auth);
                if (presented.externalVerdict instanceof ExternalTokens.Accepted token) root.endWith(token);
            }
        }
    }

    /**
     * Ends an endless stream when its token expires, because no member learns that an outside issuer has dismissed a
     * user. The error is one after which clients open the stream again.
     */
    private void endWith(ExternalTokens.Accepted token) {
        if (!(operation instanceof StreamOperation stream) || !stream.isEndless()) return;
        long remainingMillis = token.expiresAtMillis() - state().clock().epochMillis();
        processor.failAfter(this, Duration.ofMillis(remainingMillis), EtcdError.STREAM_TOKEN_EXPIRED);
    }

    /**
     * Completes once this member can validate the caller's token, which another member may have issued a moment ago.
     */
    public CompletableFuture<?> awaitToken() {
        var known = new CompletableFuture<Done>();
        Runnable complete = () -> known.complete(Done.getInstance());
        if (!processor.authenticator.isTokenAhead(caller)) complete.run();
        else ReadIndexWait.start(this, Consistency.LINEARIZABLE, complete, known::completeExceptionally);
        return known;
    }

    // Memory.

    @Override
    public ConnectionShare memory(Budget budget) {
        return memory.of(budget);
    }

    /**
     * Returns an empty reservation for a long-lived call, which must be closed. Each denial is counted and logged as
     * this limit.
     */
    public MemoryBudgets.Reservation reserve(Budget budget, Limit limit) {
        var limits = processor.limits();
        Object address = Objects.requireNonNullElse(caller.origin().address(), "");
        return memory(budget).reserve(deniedBytes -> limits.onExceeded(limit, address));
    }

    ResponseBody body(Message response) {
        return new MessageBody(response, memory(Budget.REPLIES).reserve());
    }

    /** Moves the call to the share of the user whose token has just been verified. */
    void identifyAgain() {
        client = null;
        memory = clientMemory();
    }

    /**
     * Returns the client's view of the memory on this connection. If the transport has found the user, the token is not
     * validated again for this.
     */
    private ClientMemory clientMemory() {
        var view = Objects.requireNonNullElse(caller.origin().memory(), processor.memory());
        var owner = view.client() instanceof Client known && known.kind() == Client.Kind.USER ? known : client();
        return view.forClient(owner, policy.priority().isPrivileged());
    }

    /**
     * Takes over the memory with which the transport has admitted the request, and so does not wait for any. A request
     * that was not admitted, or that is larger than its body suggested, gets memory only if there is some.
     */
    boolean tryReserve(Message request) {
        var reservation = caller.requestMemory(memory);
        requestMemory = reservation;
        long bytes = CALL_BYTES + request.getSerializedSize();
        // The transport can only guess the number of operations, so a txn returns what it does not need.
        boolean reserved = request instanceof TxnRequest txn
                ? reservation.tryResize(bytes + Txn.operations(txn) * OPERATION_BYTES)
                : reservation.tryGrowTo(bytes);
        if (!reserved) reservation.close();
        return reserved || policy.priority() == Priority.STATUS;
    }

    void releaseRequest() {
        if (requestMemory != null) requestMemory.close();
    }

    // Scheduling.

    /** Returns the executor for a step that reads the store. Tasks run in fair order, and are never dropped. */
    public Executor executor(Work work) {
        return processor.scheduler().executor(this, work);
    }

    @Override
    public Flow flow() {
        return new Flow(root.policy.priority(), client(), caller.connection());
    }

    @Override
    public long remainingNanos() {
        long deadlineNanos = cleansUp ? 0 : root.caller.deadlineNanos();
        return deadlineNanos == 0
                ? Long.MAX_VALUE
                : deadlineNanos - state().clock().clientNanoTime();
    }

    /**
     * Returns whether the call has ended or its client has gone. In HTTP/1, a client that has given up looks like one
     * that has only half-closed its connection. As in etcd, that is enough to abandon a write.
     */
    @Override
    public boolean isAbandoned() {
        if (cleansUp) return false;
        var lifetime = caller.origin().lifetime();
        if (hasEnded() || lifetime == null) return hasEnded();
        return lifetime.closed().isDone() || (isWrite() && lifetime.cancelled().isDone());
    }

    @Override
    public boolean isUnwanted() {
        return isAbandoned() || remainingNanos() < 0;
    }

    @Override
    public void onDequeued(long waitedNanos) {
        times.add(CallContext.Phase.QUEUE, waitedNanos);
        processor.metrics().recordQueued(root.policy.priority(), waitedNanos);
    }

    // The operation and its member.

    @Override
    public Operation operation() {
        return operation;
    }

    @Override
    public Operation.Policy policy() {
        return policy;
    }

    @Override
    public Operation.Kind clientKind() {
        return root.policy.kind();
    }

    @Override
    public MemberApi member() {
        return processor.member;
    }

    @Override
    public State state() {
        return member().state().current();
    }

    /** Returns the processor, for its settings and for what all calls share. */
    public RequestProcessor processor() {
        return processor;
    }

    @Override
    public RequestLimits limits() {
        return processor.settings().limits();
    }

    public Observers observers() {
        return observers;
    }

    @Override
    public long startNanos() {
        return startNanos;
    }

    @Override
    public long nanosIn(Phase phase) {
        return times.nanos(phase);
    }

    CallTimes times() {
        return times;
    }

    @Override
    public boolean isNested() {
        return root != this;
    }

    long nanoTime() {
        return state().clock().nanoTime();
    }

    boolean isWrite() {
        return policy.idempotence() != Operation.Idempotence.READ_ONLY;
    }

    /** Returns whether this is an endless stream, or a call that waits for another client. */
    boolean isLongLived() {
        if (operation instanceof StreamOperation stream && !(operation instanceof Procedure)) return stream.isEndless();
        return root.blocking || observers.isStream();
    }

    /** Returns whether the client has sent a request ID, and this is its command, for which the ID counts. */
    boolean hasRequestId() {
        return caller.requestId() != null && !isNested() && policy.idempotence() == Operation.Idempotence.DEDUPLICATED;
    }

    @Nullable
    RequestId requestId() {
        if (!hasRequestId()) return null;
        var id = RequestId.parse(Objects.requireNonNull(caller.requestId()));
        EtcdError.REQUEST_ID_INVALID.throwIf(id == null);
        return id;
    }
}

package io.actd.requests;

import static io.actd.requests.Stages.DONE;
import static io.actd.requests.Stages.after;

import com.google.protobuf.Descriptors.MethodDescriptor;
import com.google.protobuf.Message;
import io.actd.actors.member.MemberApi;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Feature;
import io.actd.protocol.RequestException;
import io.actd.protocol.api.TxnRequest;
import io.actd.requests.scheduler.Client;
import io.actd.requests.scheduler.Scheduler;
import io.actd.statemachine.kv.Txn;
import io.actd.statemachine.operation.Command;
import io.actd.statemachine.operation.Operation;
import io.actd.statemachine.operation.Operation.Consistency;
import io.actd.statemachine.operation.Operation.Priority;
import io.actd.statemachine.operation.Query;
import io.actd.statemachine.operation.RequestLimits;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.Done;
import org.apache.pekko.NotUsed;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.stream.javadsl.Flow;
import org.apache.pekko.stream.javadsl.Source;
import org.jspecify.annotations.Nullable;

/**
 * Runs every request of a member, whatever transport it came from. It acts only on what the {@link Operation} declares:
 *
 * <pre>
 *   verify a JWT → admit → validate → read index → authenticate and authorize → version → alarms → schedule → execute → reserve → audit
 * </pre>
 *
 * <p>Thread-safe. No method blocks. Futures and sources fail only with {@link RpcException}.
 */
public final class RequestProcessor {
    /** Heap that a pending call uses in addition to the bytes of its request. */
    private static final long CALL_BYTES = 1024;
    /** Additional heap for each operation of a txn. */
    private static final long OPERATION_BYTES = 150;

    /** For validating the steps of a procedure, whose shape no client has chosen. */
    private static final RequestLimits NO_LIMITS = new RequestLimits(Integer.MAX_VALUE, Integer.MAX_VALUE, 0);

    private static final int VERSION_POLLS = 100;
    private static final Duration VERSION_POLL_INTERVAL = Duration.ofMillis(50);

    final MemberApi member;
    final ActorSystem<?> system;
    final Authenticator authenticator;
    final Map<Shared<?>, Object> shared = new ConcurrentHashMap<>();

    private final RequestSettings settings;
    private final RequestMetrics metrics;
    private final List<CallListener> listeners;
    private final Scheduler scheduler;
    private final Proposer proposer;
    private final LimitReporter limits;
    private final Map<MethodDescriptor, RequestMetrics.Rpc> counters = new ConcurrentHashMap<>();

    /** Has the share of a connection, so that its small requests are served while clients exhaust a budget. */
    private final Caller self;

    private final Set<Call> endless = ConcurrentHashMap.newKeySet();
    private volatile boolean stopped;

    /** @param listeners see the calls of clients, in this order */
    public RequestProcessor(
            ActorSystem<?> system,
            MemberApi member,
            RequestSettings settings,
            RequestMetrics metrics,
            List<CallListener> listeners) {
        this.system = system;
        this.member = member;
        this.settings = settings;
        this.metrics = metrics;
        this.listeners = List.copyOf(listeners);
        this.self =
                Caller.of(new Caller.Origin(null, member.memory().forConnection(), null), Caller.MEMBER.credentials());
        this.limits = new LimitReporter(metrics, member.state().current().clock());
        this.authenticator = new Authenticator(member, settings.auth());
        this.scheduler = new Scheduler(system, member);
        this.proposer = new Proposer(member, settings.limits(), system.executionContext());
        member.whileOutOfService(() -> endless.forEach(Call::failIfOutOfService));
    }

    /**
     * Serves a client's unary call. Failing the returned future with an {@link RpcException} ends the call.
     *
     * @param encoder turns the response, whose memory is reserved, into what the transport sends. It runs on the thread that has
     *     produced the response, and must see to its {@link ResponseBody#release}
     */
    public <Q extends Message, T> CompletableFuture<T> serve(
            RpcMethod<Q> method, Q request, Caller caller, Function<ResponseBody, T> encoder) {
        Call call;
        try {
            call = new Call(this, method.operation().apply(request, caller), caller, null);
        } catch (RequestException malformedMetadata) {
            call = new Call(this, method.operation().apply(request, Caller.MEMBER), caller, null);
            call.fail(RpcException.of(malformedMetadata));
        }
        var counted = counters(method.descriptor());
        call.trace = counted.trace(caller.traceParent());
        begin(method, call);
        counted.recordReceived(request.getSerializedSize());
        if (!call.outcome.isDone() && !reserveRequest(call)) call.fail(RpcException.noMemory());
        var served = call;
        return respond(call, verifyAndAdmit(method, call), body -> {
            var encoded = encoder.apply(body);
            counted.recordSent(body.sizeBytes());
            served.observers.onResponse(body);
            return encoded;
        });
    }

    /**
     * Serves a client's call with a stream of responses.
     *
     * @throws RpcException if the call is rejected before it starts (spec O-3)
     */
    public <Q extends Message> Source<ResponseBody, NotUsed> serve(
            RpcMethod<Q> method, Source<Q, NotUsed> requests, Caller caller) {
        var call = new Call(this, method.operation().apply(method.prototype(), caller), caller, null);
        begin(method, call);
        boolean verified = !authenticator.needsVerification(caller);
        var admitted = verified || call.outcome.isDone() ? admit(method, call) : DONE;
        if (call.outcome.isDone()) throw RpcException.of(call.outcome.exceptionNow());
        var counted = counters(method.descriptor());
        var received = requests.map(request -> {
            counted.recordReceived(request.getSerializedSize());
            return request;
        });
        var responses = verified
                ? received.via(responses(method, call, admitted))
                : received.flatMapPrefix(1, first -> verifyAndRespond(method, call, first));
        return responses.via(new StreamLifecycle(call, response -> {
            counted.recordSent(response.sizeBytes());
            call.observers.onResponse(response);
        }));
    }

    private <Q extends Message> Flow<Q, ResponseBody, NotUsed> responses(
            RpcMethod<Q> method, Call call, CompletableFuture<?> admitted) {
        var caller = call.caller();
        var requests = Flow.<Q>create().mapAsync(1, request -> {
            var wait = call.observers.onRequest(request);
            return (wait == null ? admitted : admitted.thenCompose(done -> wait)).thenApply(done -> request);
        });
        var handler = method.handler();
        return handler != null
                ? requests.via(handler.serve(call))
                : first(requests)
                        .flatMapConcat(request ->
                                open(new Call(this, method.operation().apply(request, caller), caller, call)));
    }

    /**
     * Like {@link #verifyAndAdmit}, for a stream.
     *
     * @param first the first request, which holds memory while it waits; empty if the client has sent none
     */
    private <Q extends Message> Flow<Q, ResponseBody, ?> verifyAndRespond(
            RpcMethod<Q> method, Call call, Iterable<Q> first) {
        var request = first.iterator().hasNext() ? first.iterator().next() : method.prototype();
        if (!reserveRequest(call, request)) throw RpcException.noMemory();
        return Flow.completionStageFlow(scheduler
                .submit(call, Operation.Work.VERIFY, call::verifyToken)
                .whenComplete((verified, failure) -> call.requestMemory.close())
                .thenApply(verified -> {
                    var admitted = admit(method, call);
                    if (call.outcome.isDone()) throw RpcException.of(call.outcome.exceptionNow());
                    return Flow.<Q>create().prepend(Source.from(first)).via(responses(method, call, admitted));
                }));
    }

    /**
     * Runs an operation for a part of this member, such as its health checker. It is limited like a client's, but is not audited
     * and also runs on a learner. A response with more than one key fails above 512 KiB. Dependent stages must not block.
     *
     * @param term the only term in which this member may append a command, as its leader; 0 for any
     */
    public <R extends Message> CompletableFuture<R> call(Operation operation, long term, Class<R> responseType) {
        var call = new Call(this, operation, self, null);
        call.term = term;
        if (!reserveRequest(call)) call.fail(RpcException.noMemory());
        return respond(call, DONE, body -> small(body, responseType));
    }

    /** Like {@link #call}, for a stream. Each materialization is a new call. */
    public Source<ResponseBody, NotUsed> stream(StreamOperation operation) {
        return Source.single(operation).flatMapConcat(same -> {
            var call = new Call(this, operation, self, null);
            return open(call).via(new StreamLifecycle(call, response -> {}));
        });
    }

    /** The steps of every operation, in order. */
    private <T> CompletableFuture<T> process(Call call, Supplier<CompletableFuture<T>> execute) {
        try {
            RequestException.throwIfError(call.serviceError());
            call.operation.validate(call.root == call ? settings.limits() : NO_LIMITS);
            var ready = after(authorize(call), () -> awaitFeature(call.feature(), VERSION_POLLS));
            // The proposer does the rest, because a command's retry ignores alarms and costs.
            if (call.operation instanceof Command) return after(ready, execute);
            return after(ready, () -> {
                RequestException.throwIfError(member.state().alarms().check(call.policy.blockedBy()));
                var work = call.operation.cost(call.state()).work();
                boolean readsStore = work != Operation.Work.LOOKUP && call.operation instanceof Procedure;
                return schedule(call, work, readsStore ? () -> call.timeRead(execute) : execute);
            });
        } catch (RuntimeException | StackOverflowError e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    CompletableFuture<ResponseBody> process(Call call) {
        return process(call, () -> switch (call.operation) {
            case Command command -> proposer.propose(command, call);
            case Query query -> QueryRunner.run(query, call);
            case Procedure procedure ->
                procedure.execute(call).thenApply(call::body).toCompletableFuture();
            default -> throw new IllegalArgumentException(call.operation.getClass() + " has no single response");
        });
    }

    private Source<ResponseBody, NotUsed> open(Call call) {
        if (!reserveRequest(call)) return Source.failed(RpcException.noMemory());
        var stream = (StreamOperation) call.operation;
        var opened = process(call, () -> CompletableFuture.completedFuture(stream.open(call)))
                .handle((responses, failure) -> {
                    // A cancelled stream has still waited for its read index. An endless one has its own budget.
                    if (stream.isEndless()) call.requestMemory.close();
                    else call.onClose(call.requestMemory::close);
                    return failure == null ? responses : Source.<ResponseBody>failed(clientError(call, failure));
                });
        return Source.completionStageSource(opened).mapMaterializedValue(stage -> NotUsed.getInstance());
    }

    private static <Q> Flow<Q, Q, NotUsed> first(Flow<Q, Q, NotUsed> requests) {
        // Lazy, because a failed source would fail the stream at once, even if a request arrives.
        var missing = GrpcStatus.internal("grpc: received no request message");
        return requests.orElse(Source.lazySource(() -> Source.<Q>failed(new RpcException(missing))))
                .take(1);
    }

    /** Starts the metrics of a client's call, and fails it if this member cannot serve it (spec O-1). */
    private void begin(RpcMethod<?> method, Call call) {
        var caller = call.caller();
        var counted = counters(method.descriptor());
        if (caller.origin().queuedNanos() > 0) call.onDequeued(caller.origin().queuedNanos());
        long startNanos = counted.recordStarted();
        metrics.recordClientRequest(method.descriptor().isServerStreaming(), caller.apiVersion());
        call.outcome.handle((response, failure) -> {
            var status = status(failure);
            counted.recordHandled(status.code(), startNanos);
            if (call.trace != null) call.trace.finish(status.code());
            if (status.isRejection()) metrics.recordRejection(call.policy.priority());
            return null;
        });
        boolean needsVoter =
                switch (call.policy.servedBy()) {
                    case VOTERS -> true;
                    case READERS -> !settings.learnerReads();
                    case ALL -> false;
                };
        if (needsVoter && member.isManualLearner()) call.fail(EtcdError.NOT_SUPPORTED_FOR_LEARNER); // spec M-14
        call.failIfOutOfService();
        if (!caller.apiVersionIsUtf8()) call.fail(EtcdError.INVALID_CLIENT_API_VERSION);
        if (caller.requireLeader() && !member.status().hasLeader()) call.fail(EtcdError.NO_LEADER); // spec MD-2
    }

    private static GrpcStatus status(@Nullable Throwable failure) {
        return failure == null ? GrpcStatus.OK : RpcException.of(failure).status();
    }

    /**
     * Verifies a JWT that is not cached on a pool, and then admits the unary call. Until then the call has the share of its
     * certificate or address, so a flood of invalid tokens waits behind itself.
     */
    private CompletableFuture<?> verifyAndAdmit(RpcMethod<?> method, Call call) {
        if (call.outcome.isDone() || !authenticator.needsVerification(call.caller())) return admit(method, call);
        return scheduler
                .submit(call, Operation.Work.VERIFY, call::verifyToken)
                .handle((verified, failure) -> {
                    if (failure != null) call.fail(clientError(call, failure));
                    return admit(method, call);
                })
                .thenCompose(admitted -> admitted);
    }

    /** Shows a client's call to the listeners. The future fails if the call has failed. */
    private CompletableFuture<?> admit(RpcMethod<?> method, Call call) {
        call.observers = Observers.begin(listeners, method, call);
        call.outcome.whenComplete((response, failure) -> call.observers.onEnd(status(failure)));
        CompletionStage<?> wait = null;
        try {
            for (var listener : listeners)
                if (!call.outcome.isDone()) wait = Observers.both(wait, listener.admit(method, call));
        } catch (RpcException rejected) {
            call.fail(rejected);
        }
        if (call.outcome.isDone()) return call.outcome;
        return wait == null
                ? DONE
                : wait.thenRunAsync(() -> {}, system.executionContext()).toCompletableFuture();
    }

    private static boolean reserveRequest(Call call) {
        return reserveRequest(call, call.operation.request());
    }

    private static boolean reserveRequest(Call call, Message request) {
        int operations = request instanceof TxnRequest txn ? Txn.operations(txn) : 0;
        long bytes = CALL_BYTES + request.getSerializedSize() + operations * OPERATION_BYTES;
        if (call.requestMemory.tryResize(bytes)) return true;
        var lifetime = call.caller().origin().lifetime();
        if (lifetime == null || bytes > lifetime.admittedBytes().getAndSet(0))
            return call.policy.priority() == Priority.STATUS;
        call.requestMemory.resize(bytes);
        return true;
    }

    /** Processes a unary call. It holds the memory that is reserved for the request until there is a response, and then memory for that. */
    private <T> CompletableFuture<T> respond(Call call, CompletableFuture<?> start, Function<ResponseBody, T> encoder) {
        if (call.outcome.isDone()) {
            call.requestMemory.close();
            return CompletableFuture.failedFuture(call.outcome.exceptionNow());
        }
        var response = new CompletableFuture<T>();
        call.outcome.handle((message, failure) -> failure != null && response.completeExceptionally(failure));
        response.handle((encoded, failure) -> failure != null && call.outcome.completeExceptionally(failure));
        after(start, () -> process(call)).handle((body, failure) -> {
            call.requestMemory.close();
            if (failure != null) call.fail(clientError(call, failure));
            else if (!send(call, body, encoder, response)) body.close();
            return null;
        });
        return response;
    }

    private static <T> boolean send(
            Call call, ResponseBody body, Function<ResponseBody, T> encoder, CompletableFuture<T> response) {
        if (call.remainingNanos() < 0) call.fail(EtcdError.DEADLINE_EXCEEDED);
        if (call.outcome.isDone()) return false;
        try {
            body.resize(body.sizeBytes());
            var encoded = encoder.apply(body);
            return call.outcome.complete(body.message()) && response.complete(encoded);
        } catch (RuntimeException | StackOverflowError e) {
            call.fail(call.responseErrors().apply(e));
            return false;
        }
    }

    private static RpcException clientError(Call call, Throwable failure) {
        var error = RpcException.of(failure);
        if (error.is(EtcdError.TOO_MANY_REQUESTS) && call.isAbandoned())
            return new RpcException(GrpcStatus.CONTEXT_CANCELED);
        return call.policy.audit() == Operation.AuditKind.LOCK ? error.asLockError() : error;
    }

    static <R extends Message> R small(ResponseBody body, Class<R> type) {
        body.close();
        EtcdError.TOO_MANY_REQUESTS.throwIf(body.isStreamed());
        return type.cast(body.message());
    }

    /**
     * Waits for the state that the operation needs, and checks the permissions in it. A member that may lag behind a new token or
     * a new permission catches up before it rejects the token or a write.
     */
    private CompletableFuture<?> authorize(Call call) {
        var consistency = call.policy.consistency();
        if (consistency == Consistency.SERIALIZABLE) {
            try {
                call.permissions();
                return DONE;
            } catch (RequestException denied) {
                boolean deniedWrite = call.policy.idempotence() != Operation.Idempotence.READ_ONLY
                        && denied.error() != EtcdError.INVALID_AUTH_TOKEN;
                if (deniedWrite) consistency = Consistency.REPLICATED;
                else return call.awaitToken().thenRun(call::permissions);
            }
        }
        return call.awaitReadIndex(consistency).thenRun(call::permissions);
    }

    /** A new, restored or upgraded cluster needs a moment to decide its version, so this polls for a while. */
    private CompletableFuture<?> awaitFeature(Feature feature, int pollsLeft) {
        var members = member.state().members();

        if (feature == Feature.ETCD || members.allows(feature)) return DONE;
        boolean decided =
                members.version() != null && !members.all().stream().allMatch(each -> supports(each.getID(), feature));
        EtcdError.NOT_CAPABLE.throwIf(decided || pollsLeft == 0);
        return delay(VERSION_POLL_INTERVAL).thenCompose(done -> awaitFeature(feature, pollsLeft - 1));
    }

    /** Returns a future that completes after this time. Dependent stages must not block. */
    public CompletableFuture<Done> delay(Duration time) {
        var later = new CompletableFuture<Done>();
        system.scheduler().scheduleOnce(time, () -> later.complete(Done.getInstance()), system.executionContext());
        return later;
    }

    private boolean supports(long memberId, Feature feature) {
        var version = memberId == member.memberId()
                ? member.state().serverVersion()
                : member.connections().versionOf(memberId);
        return version != null && version.has(feature);
    }

    /** Runs a lookup at once, and other work on its pool when it is the client's turn. It is dropped if the client goes meanwhile. */
    <T> CompletableFuture<T> schedule(Call call, Operation.Work work, Supplier<CompletableFuture<T>> step) {
        return work == Operation.Work.LOOKUP
                ? step.get()
                : scheduler.submit(call, work, step).thenCompose(Function.identity());
    }

    /** Returns the counters of a method. Calling it at startup makes them appear before the first call (spec OP-80). */
    public RequestMetrics.Rpc counters(MethodDescriptor method) {
        var known = counters.get(method);
        return known != null
                ? known
                : counters.computeIfAbsent(
                        method,
                        absent -> metrics.rpc(
                                method.getService().getFullName(),
                                method.getName(),
                                RequestMetrics.RpcType.of(method)));
    }

    /** Returns whose share a caller uses. */
    public Client client(Caller caller) {
        return authenticator.client(caller);
    }

    /** Records a request that has ended in the transport, because it was rejected for lack of memory or its client has gone. */
    public void recordUnserved(io.actd.requests.scheduler.Flow flow, long queuedNanos, boolean rejected) {
        if (queuedNanos > 0) metrics.recordQueued(flow.priority(), queuedNanos);
        if (rejected) metrics.recordRejection(flow.priority());
        for (var listener : listeners) listener.onUnserved(flow, queuedNanos, rejected);
    }

    /** Returns the queues of the log and the read pools. */
    public Scheduler scheduler() {
        return scheduler;
    }

    /** Returns the listeners. */
    public List<CallListener> listeners() {
        return listeners;
    }

    /** Returns the actor system of the member. */
    public ActorSystem<?> system() {
        return system;
    }

    /** Returns the operator's settings. */
    public RequestSettings settings() {
        return settings;
    }

    /** Returns where to report a client that exceeds a limit. */
    public LimitReporter limits() {
        return limits;
    }

    /** Returns the receiver of measurements. */
    public RequestMetrics metrics() {
        return metrics;
    }

    /** Returns the member's memory budgets, for the bytes that a transport holds. */
    public MemoryBudgets memory() {
        return member.memory();
    }

    /** Returns what a transport may report about the member without a permission. */
    public MemberInfo info() {
        return MemberInfo.of(member);
    }

    void failOnStop(Call call) {
        endless.add(call);
        call.onClose(() -> endless.remove(call));
        if (stopped) call.fail(EtcdError.STOPPED);
    }

    /** Fails all endless streams and all blocking calls with {@code etcdserver: server stopped} (spec W-33). */
    public void stop() {
        stopped = true;
        endless.forEach(call -> call.fail(EtcdError.STOPPED));
    }
}

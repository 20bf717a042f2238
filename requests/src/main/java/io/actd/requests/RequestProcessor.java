package io.actd.requests;

import com.google.common.collect.Comparators;
import com.google.protobuf.Descriptors.MethodDescriptor;
import com.google.protobuf.Message;
import io.actd.actors.api.Fitness;
import io.actd.actors.dispatch.EventLoop;
import io.actd.actors.member.MemberApi;
import io.actd.persistence.environment.Clock;
import io.actd.protocol.EtcdError;
import io.actd.protocol.ExtensionApi;
import io.actd.requests.memory.ClientMemory;
import io.actd.requests.scheduler.Client;
import io.actd.requests.scheduler.Requester;
import io.actd.requests.scheduler.Scheduler;
import io.actd.statemachine.auth.AuthChecks;
import io.actd.statemachine.operation.Operation;
import io.actd.statemachine.operation.Permissions;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.Done;
import org.apache.pekko.NotUsed;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.stream.javadsl.Source;
import org.jspecify.annotations.Nullable;

/**
 * The entry for every request of a member, whatever transport it came from. It runs {@link CallSteps} for each request,
 * and holds what the calls share.
 *
 * <p>Thread-safe. No method blocks. Futures and sources fail only with {@link RpcException}.
 */
@ExtensionApi
public final class RequestProcessor {
    /** Pekko's timers accept at most 248 days. */
    private static final Duration MAX_DELAY = Duration.ofDays(100);

    private final ActorSystem<?> system;
    final MemberApi member;
    final Authenticator authenticator;
    private final Map<Shared<?>, Object> shared = new ConcurrentHashMap<>();
    private final RequestSettings settings;
    private final Passwords passwords;
    private final RequestMetrics metrics;
    final List<CallListener> listeners;
    private final ClientMemory memory;
    private final Scheduler scheduler;
    final Proposer proposer;
    private final LimitReporter limits;
    private final Map<MethodDescriptor, RequestMetrics.Rpc> counters = new ConcurrentHashMap<>();

    /** Has the share of a connection, so that its small requests are served while clients exhaust a budget. */
    private final Caller self;

    final Failover failover;
    private volatile boolean stopped;

    /**
     * Creates the processor of a member that has opened its store.
     *
     * @param listeners see the calls of clients, in this order
     * @param externalTokens null if the member accepts only its own tokens
     */
    public RequestProcessor(
            ActorSystem<?> system,
            MemberApi member,
            RequestSettings settings,
            Passwords passwords,
            RequestMetrics metrics,
            List<CallListener> listeners,
            @Nullable ExternalTokens externalTokens) {
        this.system = system;
        this.member = member;
        this.settings = settings;
        this.passwords = passwords;
        this.metrics = metrics;
        this.listeners = List.copyOf(listeners);
        this.memory = ClientMemory.of(member.memory());
        this.self = Caller.of(new Caller.Origin(null, memory.forConnection(), null), Caller.MEMBER.credentials());
        this.limits = new LimitReporter(metrics, member.state().current().clock());
        this.authenticator = new Authenticator(member, settings.auth(), externalTokens);
        this.scheduler = new Scheduler(system, member);
        this.proposer = new Proposer(member, settings, system.executionContext());
        this.failover = new Failover(member, settings.electionTimeout());
    }

    /**
     * Serves a client's unary call.
     *
     * @param encoder turns the response, whose memory is reserved, into what the transport sends. It must not block,
     *     and must see to the response's {@link ResponseBody#release}
     */
    public <Q extends Message, T> CompletableFuture<T> serve(
            RpcMethod<Q> method, Q request, Caller caller, Function<ResponseBody, T> encoder) {
        return new CallSteps(CallSteps.accept(this, method, request, caller)).serve(encoder);
    }

    /**
     * Like {@code serve}, for a client that does not enforce the deadline that it sends. A timer then fails the call.
     */
    public <Q extends Message, T> CompletableFuture<T> serveUntilDeadline(
            RpcMethod<Q> method, Q request, Caller caller, Function<ResponseBody, T> encoder) {
        var call = CallSteps.accept(this, method, request, caller);
        var response = new CallSteps(call).serve(encoder);
        failAtDeadline(call);
        return response;
    }

    /**
     * Begins a client's call with a stream of responses.
     *
     * @return serves the call. It must be given the transport once, even if the client has gone by then
     * @throws RpcException if the call is rejected before it starts (spec O-3)
     */
    public <Q extends Message> Consumer<StreamTransport<Q>> open(RpcMethod<Q> method, Caller caller) {
        var call = CallSteps.accept(this, method, method.prototype(), caller);
        if (call.hasEnded() || !authenticator.needsVerification(caller)) {
            var admitted = new CallSteps(call).admitStream(null);
            if (admitted.isCompletedExceptionally()) throw RpcException.of(admitted.exceptionNow());
            return transport -> handleWhen(admitted, method, call, StreamLifecycle.start(call, transport));
        }
        return transport -> {
            var stream = StreamLifecycle.start(call, transport);
            // The transport no longer accounts for a request that it has read, so the call does while it waits.
            var admitted = stream.peek()
                    .thenCompose(first -> new CallSteps(call).admitStream(first.orElse(method.prototype())));
            handleWhen(admitted, method, call, stream);
        };
    }

    /** Like {@link #open}, with a Pekko stream as the transport. */
    public <Q extends Message> Source<ResponseBody, NotUsed> serve(
            RpcMethod<Q> method, Source<Q, NotUsed> requests, Caller caller) {
        return requests.via(StreamStage.flow(open(method, caller)));
    }

    private static <Q extends Message> void handleWhen(
            CompletableFuture<?> admitted, RpcMethod<Q> method, Call call, StreamTransport<Q> stream) {
        admitted.thenRun(() -> method.newHandler(call, stream).start()).exceptionally(failure -> {
            stream.close(RpcException.of(failure));
            return null;
        });
    }

    /**
     * Runs an operation for a part of this member, such as its health checker. It is limited like a client's call, but
     * no listener sees it, and it also runs on a learner. A response with more than one key fails above 512 KiB.
     * Dependent stages must not block.
     *
     * @param term the only term in which this member may append a command, as its leader; 0 for any
     */
    public <R extends Message> CompletableFuture<R> call(Operation operation, long term, Class<R> responseType) {
        return new CallSteps(Call.ofMember(this, operation, self, term)).serve(body -> body.toSmall(responseType));
    }

    /**
     * Like {@link #call}, for a check whose result goes to a connection.
     *
     * @param eventLoop the thread of that connection, on which the call continues after it has waited; null for none
     */
    public CompletableFuture<Message> callOn(@Nullable EventLoop eventLoop, Operation operation) {
        var caller = Caller.of(new Caller.Origin(null, self.origin().memory(), null, eventLoop), self.credentials());
        return new CallSteps(Call.ofMember(this, operation, caller, 0)).serve(body -> body.toSmall(Message.class));
    }

    /** Like {@link #call}, for a method with a stream of responses. Each materialization is a new call. */
    public <Q extends Message> Source<ResponseBody, NotUsed> stream(RpcMethod<Q> method, Q request) {
        var operation = (StreamOperation) method.operationOf(request, self);
        return Source.single(operation).flatMapConcat(same -> {
            var call = Call.ofMember(this, operation, self, 0);
            return Source.single(operation.request()).via(StreamStage.<Message>flow(transport -> new SourceHandler<>(
                            call, StreamLifecycle.start(call, transport), only -> operation)
                    .start()));
        });
    }

    /** Returns a future that completes after this time. Dependent stages must not block. */
    public CompletableFuture<Done> delay(Duration time) {
        var later = new CompletableFuture<Done>();
        system.scheduler().scheduleOnce(time, () -> later.complete(Done.getInstance()), system.executionContext());
        return later;
    }

    /** Returns the counters of a method. Calling it at startup makes them appear before the first call (spec OP-80). */
    public RequestMetrics.Rpc counters(MethodDescriptor method) {
        var known = counters.get(method);
        return known != null ? known : counters.computeIfAbsent(method, metrics::rpc);
    }

    /**
     * Returns what a caller may do, for a page that is no operation. The checks throw if the token is invalid. The
     * future fails if the turn to verify a JWT does not come.
     */
    public CompletableFuture<Permissions> permissions(Caller caller) {
        Supplier<Permissions> find =
                () -> authenticator.permissions(caller, false, AuthChecks.Mode.CURRENT_REVISION, (user, auth) -> {});
        if (!member.state().auth().enabled() || !authenticator.needsVerification(caller)) {
            return CompletableFuture.completedFuture(find.get());
        }
        var flow = new io.actd.requests.scheduler.Flow(Operation.Priority.NORMAL, client(caller), caller.connection());
        var requester = Requester.of(flow);
        var pool = scheduler.executor(requester, Operation.Work.VERIFY);
        return scheduler
                .submit(requester, Operation.Work.VERIFY, () -> authenticator.verify(caller, pool))
                .thenCompose(verified -> verified.thenApply(done -> find.get()));
    }

    /** Returns what verifies the tokens of an outside issuer; null if the member accepts only its own. */
    public @Nullable ExternalTokens externalTokens() {
        return authenticator.external();
    }

    /** Returns whose share a caller uses. */
    public Client client(Caller caller) {
        return authenticator.client(caller);
    }

    /**
     * Records a request that has ended in the transport, because it was rejected for lack of memory or its client has
     * gone.
     */
    public void recordUnserved(io.actd.requests.scheduler.Flow flow, long queuedNanos, boolean rejected) {
        if (queuedNanos > 0) metrics.recordQueued(flow.priority(), queuedNanos);
        if (rejected) metrics.recordRejection(flow.priority());
        for (var listener : listeners) listener.onUnserved(flow.client(), queuedNanos, rejected);
    }

    /** Returns the queues of the log and the read pools. */
    public Scheduler scheduler() {
        return scheduler;
    }

    public ActorSystem<?> system() {
        return system;
    }

    public Clock clock() {
        return member.state().current().clock();
    }

    public RequestSettings settings() {
        return settings;
    }

    public Passwords passwords() {
        return passwords;
    }

    /** Returns where to report a client that exceeds a limit. */
    public LimitReporter limits() {
        return limits;
    }

    public RequestMetrics metrics() {
        return metrics;
    }

    /** Returns the root view of the memory, from which each connection derives its own. */
    public ClientMemory memory() {
        return memory;
    }

    /** Returns what a transport may report about the member without a permission. */
    public MemberInfo info() {
        return MemberInfo.of(member);
    }

    /** Returns what is wrong with the member. Unlike {@link #info}, it is cheap enough for every request. */
    public Fitness fitness() {
        return member.serviceStatus().fitness();
    }

    Object shared(Shared<?> key) {
        return shared.computeIfAbsent(key, absent -> key.factory().apply(this));
    }

    /** Starts a timer that fails the call at its deadline, if it has one. */
    void failAtDeadline(Call call) {
        if (call.caller().deadlineNanos() == 0 || call.hasEnded()) return;
        failAfter(call, Duration.ofNanos(call.remainingNanos()), EtcdError.DEADLINE_EXCEEDED);
    }

    /** Starts a timer that fails the call, unless it has ended by then. */
    void failAfter(Call call, Duration delay, EtcdError error) {
        var remaining = delay.isNegative() ? Duration.ZERO : Comparators.min(delay, MAX_DELAY);
        Runnable expire = () -> call.fail(error);
        call.onClose(system.scheduler().scheduleOnce(remaining, expire, system.executionContext())::cancel);
    }

    /** Ends a long-lived call when this member stops, or can no longer serve it. */
    void endWithService(Call call) {
        failover.add(call);
        call.onClose(() -> failover.remove(call));
        if (stopped) call.fail(EtcdError.STOPPED);
    }

    /** Fails all endless streams and all blocking calls with {@code etcdserver: server stopped} (spec W-33). */
    public void stop() {
        stopped = true;
        failover.openCalls().stream().filter(Call::isLongLived).forEach(call -> call.fail(EtcdError.STOPPED));
    }
}

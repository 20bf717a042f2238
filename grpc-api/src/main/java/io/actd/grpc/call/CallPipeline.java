package io.actd.grpc.call;

import com.google.protobuf.Message;
import io.actd.actors.api.ReadApi;
import io.actd.grpc.metrics.ApiMetrics;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.persistence.state.RequestChecks;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.TxnRequest;
import java.time.Duration;
import java.util.function.BiFunction;
import org.apache.pekko.NotUsed;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.stream.KillSwitches;
import org.apache.pekko.stream.SharedKillSwitch;
import org.apache.pekko.stream.javadsl.Source;
import org.jspecify.annotations.Nullable;

/**
 * The steps that every call passes, in this order: start metrics, admission checks, the service method, completion
 * metrics.
 */
public final class CallPipeline {
    /** Heap that a pending call uses in addition to the bytes of its request. */
    private static final long CALL_BYTES = 768;
    /** Additional heap for each operation of a txn. */
    private static final long OPERATION_BYTES = 150;

    private final ReadApi member;
    private final BiFunction<Caller, Permission, @Nullable EtcdError> authorizer;
    private final ApiMetrics metrics;
    private final SharedKillSwitch streamKillSwitch = KillSwitches.shared("api-streams");
    private final BlockingCalls blockingCalls;
    private final Duration electionTimeout;
    private final @Nullable Auditor audit;

    /**
     * @param authorizer returns the error if the caller lacks the permission, otherwise null
     * @param electionTimeout the interval of the leader checks of spec W-29
     * @param audit null if the audit log is disabled
     */
    public CallPipeline(
            ReadApi member,
            BiFunction<Caller, Permission, @Nullable EtcdError> authorizer,
            ApiMetrics metrics,
            ActorSystem<?> system,
            Duration electionTimeout,
            @Nullable Auditor audit) {
        this.audit = audit;
        this.member = member;
        this.authorizer = authorizer;
        this.metrics = metrics;
        this.blockingCalls = new BlockingCalls(member, system, electionTimeout);
        this.electionTimeout = electionTimeout;
    }

    /** Serves a unary call. Never throws; the response is written now or later, on any thread. */
    public <Q extends Message> UnaryCall serve(
            RpcMethod.Unary<Q> method, Q request, Caller caller, ResponseWriter writer) {
        var memory = caller.memory(MemoryBudgets.Budget.CALLS, member.memory()).reserve();
        var audited = audit == null ? null : audit.begin(method.descriptor(), request, caller);
        var call = new UnaryCall(method, caller, writer, blockingCalls, audited, memory);
        if (!memory.tryResize(heapBytes(request)) && !isStatus(method, request))
            call.finish(null, new RpcException(EtcdError.TOO_MANY_REQUESTS));
        else if (audit == null || audit.awaitCapacity().isDone()) serve(method, request, call);
        else audit.awaitCapacity().thenRunAsync(() -> serve(method, request, call), member.blockingExecutor());
        return call;
    }

    private static long heapBytes(Message request) {
        int operations = request instanceof TxnRequest txn ? RequestChecks.operations(txn) : 0;
        return CALL_BYTES + request.getSerializedSize() + operations * OPERATION_BYTES;
    }

    /** An overloaded member still reports its status. */
    private static boolean isStatus(RpcMethod method, Message request) {
        return method.isStatus() && request.getSerializedSize() == 0;
    }

    private <Q extends Message> void serve(RpcMethod.Unary<Q> method, Q request, UnaryCall call) {
        var caller = call.caller();
        try {
            method.counters().recordReceived(request.getSerializedSize());
            metrics.recordClientRequest(false, caller.apiVersion());
            var admissionError = checkAdmission(method, caller);
            if (admissionError == null) method.body().serve(request, call).whenComplete(call::finish);
            else call.finish(null, new RpcException(admissionError));
        } catch (RuntimeException | StackOverflowError e) {
            call.finish(null, e);
        }
    }

    /**
     * Serves a streaming call. The returned source fails only with {@link RpcException}.
     *
     * @throws RpcException if the call is rejected before it starts (spec O-3)
     */
    public <Q extends Message> Source<StreamMessage, NotUsed> serve(
            RpcMethod.Streaming<Q> method, Source<Q, NotUsed> requests, Caller caller) {
        var counters = method.counters();
        long startNanos = counters.recordStarted();
        metrics.recordClientRequest(method.descriptor().isServerStreaming(), caller.apiVersion());
        var admissionError = checkAdmission(method, caller);
        if (admissionError != null) {
            counters.recordHandled(admissionError.code(), startNanos);
            throw new RpcException(admissionError);
        }
        var audited = audit == null
                ? null
                : new AuditedStream(
                        audit, method.descriptor(), caller, caller.memory(MemoryBudgets.Budget.CALLS, member.memory()));
        var counted = (audited == null ? requests : requests.mapAsync(1, audited::onRequest)).map(request -> {
            counters.recordReceived(request.getSerializedSize());
            return request;
        });
        var responses = method.body().serve(counted, caller);
        return (method.isFiniteStream() ? responses : responses.via(streamKillSwitch.flow()))
                .via(new StreamLifecycle(counters, startNanos, caller, electionTimeout, member, audited));
    }

    /** Fails all endless streams and all blocking calls with {@code etcdserver: server stopped} (spec W-33). */
    public void stop() {
        streamKillSwitch.abort(new RpcException(EtcdError.STOPPED));
        blockingCalls.stop();
    }

    /** Steps 2 to 4 of spec O-1, then authentication and authorization. Returns null if the call is admitted. */
    private @Nullable EtcdError checkAdmission(RpcMethod method, Caller caller) {
        if (method.requires().voter() && member.isLearner()) return EtcdError.NOT_SUPPORTED_FOR_LEARNER; // spec M-14
        if (member.state().isCorrupt() && !method.isStatus()) return EtcdError.STORE_CORRUPT;
        if (!caller.apiVersionIsUtf8()) return EtcdError.INVALID_CLIENT_API_VERSION;
        if (caller.requireLeader() && !member.status().hasLeader()) return EtcdError.NO_LEADER; // spec MD-2
        return authorizer.apply(caller, method.requires().value());
    }
}

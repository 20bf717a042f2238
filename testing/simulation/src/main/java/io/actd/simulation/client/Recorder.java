package io.actd.simulation.client;

import com.google.protobuf.Message;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.CompactionRequest;
import io.actd.protocol.api.DeleteRangeRequest;
import io.actd.protocol.api.LeaseRevokeRequest;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.TxnRequest;
import io.actd.protocol.api.WatchResponse;
import io.actd.protocol.extension.UndoRequest;
import io.actd.simulation.check.CoverageEvent;
import io.actd.simulation.scheduler.RunQueue;
import io.actd.testkit.check.History;
import io.actd.testkit.check.LeaseHistory;
import io.actd.testkit.check.Operation;
import io.actd.testkit.check.QuotaChecker;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Records the calls and results of all clients of a simulation, with their times. */
public final class Recorder {
    /**
     * The gRPC codes of requests that were certainly not executed: INVALID_ARGUMENT, NOT_FOUND, PERMISSION_DENIED,
     * RESOURCE_EXHAUSTED, FAILED_PRECONDITION and OUT_OF_RANGE.
     */
    private static final Set<Integer> NOT_EXECUTED = Set.of(3, 5, 7, 8, 9, 11);

    /** The requests that the history checkers understand. */
    private static final Set<Class<?>> MODELLED = Set.of(
            RangeRequest.class,
            PutRequest.class,
            DeleteRangeRequest.class,
            TxnRequest.class,
            UndoRequest.class,
            CompactionRequest.class,
            LeaseRevokeRequest.class);

    private final RunQueue queue;
    private final List<Operation> operations = new ArrayList<>();
    private final List<History.Watch> watches = new ArrayList<>();
    private final List<LeaseHistory> leases = new ArrayList<>();
    private final List<QuotaChecker.Reading> usages = new ArrayList<>();
    private final Set<Long> expirableLeases = new HashSet<>();
    private final Map<CoverageEvent, Long> coverage = new EnumMap<>(CoverageEvent.class);
    private int clients;
    private long succeeded;

    /** Creates a recorder that uses the clock and the trace of {@code queue}. */
    public Recorder(RunQueue queue) {
        this.queue = queue;
    }

    int newClientId() {
        return clients++;
    }

    void count(CoverageEvent event) {
        coverage.merge(event, 1L, Long::sum);
    }

    /** Returns how often clients saw the events that the history does not show. */
    public Map<CoverageEvent, Long> coverage() {
        return coverage;
    }

    /** Adds a call to the trace, and to the history if its checkers understand the request. */
    void recordCall(int client, String server, Message request, long callNanos, CallResult result) {
        trace(client, request, result);
        if (result.is(EtcdError.TOO_MANY_REQUESTS)) count(CoverageEvent.CALL_SHED);
        if (!MODELLED.contains(request.getClass())) return;
        var outcome = outcome(result);
        long end = outcome instanceof Operation.Unknown ? Long.MAX_VALUE : queue.now();
        operations.add(new Operation(client, server, request, callNanos, end, outcome));
        if (outcome instanceof Operation.Success) succeeded++;
    }

    private void trace(int client, Message request, CallResult result) {
        trace(queue, "c" + client, request);
        if (result instanceof CallResult.Success success) trace(queue, "c" + client, success.response());
        else queue.trace().event(queue.now(), "c" + client, "-> " + result);
    }

    /** Adds a message to the trace's hash, and to its text if the trace is printed. */
    static void trace(RunQueue queue, String client, Message message) {
        var trace = queue.trace();
        trace.mix(message.toByteString().hashCode());
        if (trace.isPrinting()) trace.note(queue.now(), client, text(message));
    }

    /** Returns whether a member has reported a definite outcome of the call. */
    static boolean isKnown(CallResult result) {
        return result != CallResult.NotSent.INSTANCE
                && !result.isRefusal()
                && !(outcome(result) instanceof Operation.Unknown);
    }

    private static Operation.Outcome outcome(CallResult result) {
        return switch (result) {
            case CallResult.Success success -> new Operation.Success(success.response());
            case CallResult.NotSent notSent -> new Operation.Failure("not sent");
            case CallResult.Unknown unknown -> new Operation.Unknown();
            case CallResult.Failure dropped when dropped.is(EtcdError.RESPONSE_DROPPED) -> new Operation.Unknown();
            case CallResult.Failure(var status) ->
                NOT_EXECUTED.contains(status.code())
                                || result.isRefusal()
                                || result.is(EtcdError.TOO_MANY_REQUESTS)
                                || result.is(EtcdError.UNDO_CONFLICT)
                        ? new Operation.Failure(status.message())
                        : new Operation.Unknown();
        };
    }

    private static String text(Message message) {
        var text = message.getDescriptorForType().getName() + " " + message;
        return text.replaceAll("\\s+", " ");
    }

    /** Attaches the current time to a watch response. */
    History.TimedResponse timestamp(WatchResponse response) {
        return new History.TimedResponse(queue.now(), response);
    }

    void recordWatch(History.Watch watch) {
        watches.add(watch);
    }

    void recordLease(LeaseHistory lease) {
        leases.add(lease);
    }

    void recordUsage(QuotaChecker.Reading reading) {
        usages.add(reading);
        count(CoverageEvent.USAGE_READ);
    }

    void recordExpirable(long leaseId) {
        expirableLeases.add(leaseId);
    }

    /** Returns the number of successful operations so far. */
    public long succeeded() {
        return succeeded;
    }

    /** Returns the completed calls, in order of completion. */
    public List<Operation> operations() {
        return operations;
    }

    /** Returns the recordings of finished watches. */
    public List<History.Watch> watches() {
        return watches;
    }

    /** Returns the histories of the leases that clients no longer hold. */
    public List<LeaseHistory> leases() {
        return leases;
    }

    /** Returns the ids of all granted leases. */
    public Set<Long> expirableLeases() {
        return expirableLeases;
    }

    /** Returns the usage of quotas as clients have read it. */
    public List<QuotaChecker.Reading> usages() {
        return usages;
    }
}

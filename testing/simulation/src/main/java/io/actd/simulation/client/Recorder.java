package io.actd.simulation.client;

import com.google.protobuf.Message;
import io.actd.protocol.api.LeaseRevokeRequest;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.WatchResponse;
import io.actd.simulation.scheduler.RunQueue;
import io.actd.testkit.check.History;
import io.actd.testkit.check.LeaseHistory;
import io.actd.testkit.check.Operation;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Records the calls and answers of all clients of a simulation, with their times. */
public final class Recorder {
    /** Codes for requests that were not executed: bad argument, not found, no permission, no space, precondition, range. */
    private static final Set<Integer> NOT_EXECUTED = Set.of(3, 5, 7, 8, 9, 11);

    private final RunQueue queue;
    private final List<Operation> operations = new ArrayList<>();
    private final List<History.Watch> watches = new ArrayList<>();
    private final List<LeaseHistory> leases = new ArrayList<>();
    private final Set<Long> expirableLeases = new HashSet<>();
    private long succeeded;

    public Recorder(RunQueue queue) {
        this.queue = queue;
    }

    /** As {@link #onProcessExit}, but requests about leases are only traced, because their answers say nothing about the store. */
    void recordLeaseCall(int client, String server, Message request, long callNanos, CallResult result) {
        if (request instanceof PutRequest || request instanceof RangeRequest || request instanceof LeaseRevokeRequest)
            recordCall(client, server, request, callNanos, result);
        else trace(client, request, result);
    }

    void recordCall(int client, String server, Message request, long callNanos, CallResult result) {
        var outcome = outcome(result);
        long end = outcome instanceof Operation.Unknown ? Long.MAX_VALUE : queue.now();
        operations.add(new Operation(client, server, request, callNanos, end, outcome));
        if (outcome instanceof Operation.Success) succeeded++;
        trace(client, request, result);
    }

    private void trace(int client, Message request, CallResult result) {
        trace(queue, "c" + client, request);
        if (result instanceof CallResult.Success success) trace(queue, "c" + client, success.response());
        else queue.trace().event(queue.now(), "c" + client, "-> " + result);
    }

    /** Adds a message to the trace's hash, and its text if the trace has a reader. */
    static void trace(RunQueue queue, String client, Message message) {
        var trace = queue.trace();
        trace.mix(message.toByteString().hashCode());
        if (trace.isPrinting()) trace.note(queue.now(), client, text(message));
    }

    /** True if a member has told the outcome of the call. */
    static boolean isKnown(CallResult result) {
        return result != CallResult.NotSent.INSTANCE && !(outcome(result) instanceof Operation.Unknown);
    }

    private static Operation.Outcome outcome(CallResult result) {
        return switch (result) {
            case CallResult.Success success -> new Operation.Success(success.response());
            case CallResult.NotSent notSent -> new Operation.Failure("not sent");
            case CallResult.Unknown unknown -> new Operation.Unknown();
            case CallResult.Failure failure ->
                NOT_EXECUTED.contains(failure.error().code())
                        ? new Operation.Failure(failure.error().text())
                        : new Operation.Unknown();
        };
    }

    private static String text(Message message) {
        var text = message.getDescriptorForType().getName() + " " + message;
        return text.replaceAll("\\s+", " ");
    }

    /** An answer to a watch, with the present time. */
    History.TimedResponse timestamp(WatchResponse response) {
        return new History.TimedResponse(queue.now(), response);
    }

    void recordWatch(History.Watch watch) {
        watches.add(watch);
    }

    void recordLease(LeaseHistory lease) {
        leases.add(lease);
    }

    void recordExpirable(long leaseId) {
        expirableLeases.add(leaseId);
    }

    /** The number of operations with an answer so far. */
    public long succeeded() {
        return succeeded;
    }

    public List<Operation> operations() {
        return operations;
    }

    public List<History.Watch> watches() {
        return watches;
    }

    /** The leases that clients no longer hold. */
    public List<LeaseHistory> leases() {
        return leases;
    }

    public Set<Long> expirableLeases() {
        return expirableLeases;
    }
}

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
    private final Set<Long> mayExpire = new HashSet<>();
    private long answered;

    public Recorder(RunQueue queue) {
        this.queue = queue;
    }

    /** As {@link #ended}, but requests about leases are only traced, because their answers say nothing about the store. */
    void told(int client, String server, Message request, long callNanos, CallResult answer) {
        if (request instanceof PutRequest || request instanceof RangeRequest || request instanceof LeaseRevokeRequest)
            ended(client, server, request, callNanos, answer);
        else trace(client, request, answer);
    }

    void ended(int client, String server, Message request, long callNanos, CallResult answer) {
        var outcome = outcome(answer);
        long end = outcome instanceof Operation.Unknown ? Long.MAX_VALUE : queue.now();
        operations.add(new Operation(client, server, request, callNanos, end, outcome));
        if (outcome instanceof Operation.Answered) answered++;
        trace(client, request, answer);
    }

    private void trace(int client, Message request, CallResult answer) {
        trace(queue, "c" + client, request);
        if (answer instanceof CallResult.Ok ok) trace(queue, "c" + client, ok.response());
        else queue.trace().event(queue.now(), "c" + client, "-> " + answer);
    }

    /** Adds a message to the trace's hash, and its text if the trace has a reader. */
    static void trace(RunQueue queue, String who, Message message) {
        var trace = queue.trace();
        trace.mix(message.toByteString().hashCode());
        if (trace.isRead()) trace.note(queue.now(), who, text(message));
    }

    /** True if a member has told the outcome of the call. */
    static boolean isKnown(CallResult answer) {
        return answer != CallResult.NotSent.INSTANCE && !(outcome(answer) instanceof Operation.Unknown);
    }

    private static Operation.Outcome outcome(CallResult answer) {
        return switch (answer) {
            case CallResult.Ok ok -> new Operation.Answered(ok.response());
            case CallResult.NotSent notSent -> new Operation.Refused("not sent");
            case CallResult.Unknown unknown -> new Operation.Unknown();
            case CallResult.Refused refused ->
                NOT_EXECUTED.contains(refused.refusal().code())
                        ? new Operation.Refused(refused.refusal().text())
                        : new Operation.Unknown();
        };
    }

    private static String text(Message message) {
        var text = message.getDescriptorForType().getName() + " " + message;
        return text.replaceAll("\\s+", " ");
    }

    /** An answer to a watch, with the present time. */
    History.Answer heard(WatchResponse answer) {
        return new History.Answer(queue.now(), answer);
    }

    void watched(History.Watch watch) {
        watches.add(watch);
    }

    void held(LeaseHistory story) {
        leases.add(story);
    }

    void recordExpirable(long leaseId) {
        mayExpire.add(leaseId);
    }

    /** The number of operations with an answer so far. */
    public long answered() {
        return answered;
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

    public Set<Long> mayExpire() {
        return mayExpire;
    }
}

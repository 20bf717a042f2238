package io.actd.simulation.client;

import com.google.protobuf.Message;
import io.actd.simulation.check.CoverageEvent;
import io.actd.testkit.check.Operation;

/**
 * A write with a request ID, and the results of its attempts. The history has it as one operation, so its checkers find
 * a write that was applied twice. This class also checks that all successful attempts have the same response.
 */
final class RetriedWrite {
    private final Client.Context context;
    private Client.Call merged;

    RetriedWrite(Client.Call notSent, Client.Context context) {
        this.merged = notSent;
        this.context = context;
    }

    /** Returns what the attempts so far say about the write. */
    Client.Call asOneCall() {
        return merged;
    }

    void onAttempt(Message request, Client.Call attempt) {
        if (merged.result() instanceof CallResult.Success(var first)) {
            if (!(attempt.result() instanceof CallResult.Success(var again))) return;
            context.recorder().count(CoverageEvent.WRITE_DEDUPLICATED);
            if (!isSame(first, again)) {
                context.onViolation().accept("EXACTLY_ONCE " + request + " returned " + first + " and then " + again);
            }
        } else if (attempt.succeeded() || merged.result() == CallResult.NotSent.INSTANCE) {
            merged = new Client.Call(attempt.host(), merged.startNanos(), attempt.result());
        } else if (attempt.result() != CallResult.NotSent.INSTANCE && !Recorder.isKnown(attempt.result())) {
            merged = merged.with(CallResult.Unknown.INSTANCE);
        }
    }

    /** The rest of the header names the member that responded. */
    private static boolean isSame(Message first, Message again) {
        var header = first.getDescriptorForType().findFieldByName("header");
        return Operation.revision(first) == Operation.revision(again)
                && first.toBuilder()
                        .clearField(header)
                        .build()
                        .equals(again.toBuilder().clearField(header).build());
    }
}

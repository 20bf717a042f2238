package io.actd.simulation.client;

import com.google.protobuf.Message;
import io.actd.persistence.state.Commands;
import io.actd.persistence.state.deduplication.RequestFingerprint;
import io.actd.persistence.state.kv.ReadOnlyTxn;
import io.actd.protocol.EtcdError;
import io.actd.protocol.RequestId;
import io.actd.protocol.api.DeleteRangeRequest;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.TxnRequest;
import io.actd.testkit.check.Operation;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A write with a request ID, and the results of its attempts. The history has it as one operation, so its checkers find
 * a write that was applied twice. This class also checks that all successful attempts have the same response.
 */
final class RetriedWrite {
    private final InternalRaftRequest command;
    private final Consumer<String> onViolation;
    private String server = "";
    private CallResult result = CallResult.NotSent.INSTANCE;

    private RetriedWrite(InternalRaftRequest command, Consumer<String> onViolation) {
        this.command = command;
        this.onViolation = onViolation;
    }

    /** Returns null if the request is not a write. */
    static @Nullable RetriedWrite of(Message request, RequestId id, Consumer<String> onViolation) {
        var command = InternalRaftRequest.newBuilder();
        switch (request) {
            case PutRequest put -> command.setPut(put);
            case DeleteRangeRequest delete -> command.setDeleteRange(delete);
            case TxnRequest txn when !ReadOnlyTxn.accepts(txn) -> command.setTxn(txn);
            default -> {
                return null;
            }
        }
        var fingerprint = RequestFingerprint.of(id, Objects.requireNonNull(Commands.decode(command.build())));
        return new RetriedWrite(
                command.setClientRequestId(fingerprint.toBytes()).build(), onViolation);
    }

    InternalRaftRequest command() {
        return command;
    }

    /** Returns what the attempts so far say about the write. */
    CallResult result() {
        return result;
    }

    /** Returns whether a member reported that the write was applied, but could not repeat the response. */
    static boolean isUnavailable(CallResult attempt) {
        return attempt instanceof CallResult.Failure(var error) && error == EtcdError.RESULT_UNAVAILABLE;
    }

    /** Returns the member that gave the {@link #result}. */
    String server() {
        return server;
    }

    void onAttempt(String member, CallResult attempt) {
        if (result instanceof CallResult.Success(var first)) {
            if (attempt instanceof CallResult.Success(var again) && !isSame(first, again))
                onViolation.accept("EXACTLY_ONCE " + command + " returned " + first + " and then " + again);
        } else if (attempt instanceof CallResult.Success || result == CallResult.NotSent.INSTANCE) {
            result = attempt;
            server = member;
        } else if (attempt != CallResult.NotSent.INSTANCE && !Recorder.isKnown(attempt)) {
            result = CallResult.Unknown.INSTANCE;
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

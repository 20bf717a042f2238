package io.actd.testkit.check;

import com.google.protobuf.Message;
import io.actd.protocol.api.DeleteRangeResponse;
import io.actd.protocol.api.PutResponse;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RequestOp;
import io.actd.protocol.api.ResponseHeader;
import io.actd.protocol.api.ResponseOp;
import io.actd.protocol.api.TxnRequest;
import io.actd.protocol.api.TxnResponse;
import io.actd.protocol.extension.UndoResponse;

/**
 * One call of one client: its request, its times, and its outcome as far as the client knows it.
 *
 * <p>Times are nanoseconds of one clock for all clients.
 *
 * @param server name of the member that was called; empty if there is only one
 * @param request a Range, Put, DeleteRange, Txn, Undo, LeaseRevoke or Compaction request
 * @param callNanos taken before the request was sent
 * @param returnNanos taken after the response came; {@link Long#MAX_VALUE} if none came
 */
public record Operation(int client, String server, Message request, long callNanos, long returnNanos, Outcome outcome) {

    /** The outcome of a call, as far as the client knows it. */
    public sealed interface Outcome {}

    /** The server executed the request and returned this response. */
    public record Success(Message response) implements Outcome {}

    /** The server certainly did not execute the request. */
    public record Failure(String reason) implements Outcome {}

    /** The outcome is unknown: the request was executed once, will be executed later, or never will be. */
    public record Unknown() implements Outcome {}

    /** Creates a successful operation. */
    public static Operation success(int client, Message request, long call, long end, Message response) {
        return new Operation(client, "", request, call, end, new Success(response));
    }

    /** Creates an operation of unknown outcome. */
    public static Operation unknown(int client, Message request, long call) {
        return new Operation(client, "", request, call, Long.MAX_VALUE, new Unknown());
    }

    /** Returns whether this is a read that any member may serve from its local state (spec RG-2, TX-18). */
    public boolean isSerializable() {
        return switch (request) {
            case RangeRequest range -> range.getSerializable();
            case TxnRequest txn ->
                txn.getSuccessCount() + txn.getFailureCount() > 0
                        && txn.getSuccessList().stream().allMatch(Operation::isSerializable)
                        && txn.getFailureList().stream().allMatch(Operation::isSerializable);
            default -> false;
        };
    }

    private static boolean isSerializable(RequestOp op) {
        return op.hasRequestRange() && op.getRequestRange().getSerializable();
    }

    /** The same operation with another response. */
    public Operation withResponse(Message response) {
        return new Operation(client, server, request, callNanos, returnNanos, new Success(response));
    }

    /** Returns the store revision in the header of a response. */
    public static long revision(Message response) {
        var header = response.getField(response.getDescriptorForType().findFieldByName("header"));
        return ((ResponseHeader) header).getRevision();
    }

    /** Whether the response shows that the store was changed. The response to a lease revocation never shows it. */
    static boolean modifiedStore(Message response) {
        return switch (response) {
            case PutResponse ignored -> true;
            case UndoResponse undo -> undo.getCreated() + undo.getUpdated() + undo.getDeleted() > 0;
            case DeleteRangeResponse delete -> delete.getDeleted() > 0;
            case TxnResponse txn -> txn.getResponsesList().stream().anyMatch(Operation::modifiedStore);
            default -> false;
        };
    }

    private static boolean modifiedStore(ResponseOp op) {
        return op.hasResponsePut()
                || (op.hasResponseDeleteRange() && modifiedStore(op.getResponseDeleteRange()))
                || (op.hasResponseTxn() && modifiedStore(op.getResponseTxn()));
    }
}

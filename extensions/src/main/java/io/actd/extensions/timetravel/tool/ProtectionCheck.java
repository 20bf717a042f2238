package io.actd.extensions.timetravel.tool;

import io.actd.extensions.api.tool.ClientCommand;
import io.actd.extensions.api.tool.CommandException;
import io.actd.extensions.api.tool.GoText;
import io.actd.extensions.timetravel.CheckProtected;
import io.actd.extensions.timetravel.KeyProtection;
import io.actd.grpc.client.RpcException;
import io.actd.protocol.extension.CheckProtectedRequest;
import io.actd.protocol.extension.CheckProtectedResponse;
import io.actd.protocol.extension.ExtensionGrpc;
import io.actd.protocol.mvcc.KeyValue;
import io.grpc.Status.Code;
import java.util.ArrayList;
import java.util.List;

/** Asks the server whether an undo may change its keys, a batch at a time. Not thread-safe. */
final class ProtectionCheck {
    private static final int BATCH_BYTES = 1 << 20;

    private final ClientCommand command;
    private final List<KeyValue> batch = new ArrayList<>();
    private long batchBytes;

    ProtectionCheck(ClientCommand command) {
        this.command = command;
    }

    /**
     * Adds the next key, in key order.
     *
     * @throws CommandException if this key or an earlier one is protected
     */
    void add(KeyValue kv) {
        var start = kv.getValue().substring(0, Math.min(kv.getValue().size(), KeyProtection.MAX_VALUE_BYTES));
        var sent = kv.toBuilder().setValue(start).build();
        if (batch.size() == CheckProtected.MAX_KEYS || batchBytes + sent.getSerializedSize() > BATCH_BYTES) {
            finish();
            // The last key goes into the next batch too, because it may be the evidence for its neighbor.
            batch.subList(0, Math.max(0, batch.size() - 1)).clear();
            batch.removeIf(last -> last.getSerializedSize() + sent.getSerializedSize() > BATCH_BYTES);
            batchBytes = batch.stream().mapToLong(KeyValue::getSerializedSize).sum();
        }
        batch.add(sent);
        batchBytes += sent.getSerializedSize();
    }

    /**
     * Checks the keys that are left.
     *
     * @throws CommandException if one of them is protected
     */
    void finish() {
        if (batch.isEmpty()) return;
        var found = ask();
        if (found.getKey().isEmpty()) return;
        throw CommandException.error(KeyProtection.refusal(GoText.quote(found.getKey()), found.getReason()));
    }

    private CheckProtectedResponse ask() {
        try {
            var request = CheckProtectedRequest.newBuilder().addAllKvs(batch);
            return command.call(ExtensionGrpc.getCheckProtectedMethod(), request.build());
        } catch (RpcException e) {
            if (e.code() != Code.UNIMPLEMENTED) throw e;
            throw CommandException.error("this server cannot tell which keys are protected:"
                    + " use a member of actd 0.7.0 or later, or add --allow-protected");
        }
    }
}

package io.actd.statemachine;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import com.google.protobuf.ByteString;
import io.actd.protocol.api.Compare;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.RequestOp;
import io.actd.protocol.api.TxnRequest;
import io.actd.raft.Payload;
import java.util.Arrays;
import org.junit.jupiter.api.Test;

/** Which parts of a decoded command refer to its payload. The tests overwrite the payload to find out. */
class CommandPayloadTest {
    private static final ByteString KEY = ByteString.copyFromUtf8("key");

    private static RequestOp.Builder put(String value) {
        var put = PutRequest.newBuilder().setKey(KEY).setValue(ByteString.copyFromUtf8(value));
        return RequestOp.newBuilder().setRequestPut(put);
    }

    private static InternalRaftRequest decodeAndOverwrite(TxnRequest.Builder txn) {
        var command = InternalRaftRequest.newBuilder()
                .setClientRequestId(KEY)
                .setTxn(txn)
                .build();
        var payload = CommandPayload.of(command);
        var decoded = CommandPayload.decode(payload);
        assertEquals(command, decoded);
        Arrays.fill(payload.bytes(), (byte) 0);
        return decoded;
    }

    @Test
    void largeValues_areTheOnlyFieldsThatAreNotCopied() {
        var nested = TxnRequest.newBuilder().addSuccess(put("nested"));
        var txn = TxnRequest.newBuilder()
                .addCompare(Compare.newBuilder().setKey(KEY))
                .addSuccess(put("a".repeat(20_000)))
                .addSuccess(RequestOp.newBuilder().setRequestTxn(nested))
                .addFailure(put(""))
                .addFailure(put("b".repeat(10_000)));

        var decoded = decodeAndOverwrite(txn);

        assertNotEquals(txn.build(), decoded.getTxn());
        txn.setSuccess(0, put("\0".repeat(20_000))).setFailure(1, put("\0".repeat(10_000)));
        assertEquals(txn.build(), decoded.getTxn());
        assertEquals(KEY, decoded.getClientRequestId());
    }

    @Test
    void smallValueReplacesALargeOne_isCopied() {
        var large = InternalRaftRequest.newBuilder()
                .setPut(put("a".repeat(20_000)).getRequestPut())
                .build();
        var small = InternalRaftRequest.newBuilder()
                .setPut(put("small").getRequestPut())
                .build();
        var bytes = large.toByteString().concat(small.toByteString()).toByteArray();

        var decoded = CommandPayload.decode(Payload.of(bytes));
        Arrays.fill(bytes, (byte) 0);

        assertEquals(small, decoded);
    }

    @Test
    void smallValueInALargeCommand_isCopied() {
        var txn = TxnRequest.newBuilder()
                .addCompare(Compare.newBuilder().setKey(KEY).setValue(ByteString.copyFromUtf8("a".repeat(20_000))))
                .addSuccess(put("small"));

        assertEquals(txn.build(), decodeAndOverwrite(txn).getTxn());
    }
}

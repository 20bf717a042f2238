package io.actd.statemachine.kv;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.actd.protocol.EtcdError;
import io.actd.protocol.RequestException;
import io.actd.protocol.api.DeleteRangeRequest;
import io.actd.protocol.api.PutOptions;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.RequestOp;
import io.actd.statemachine.StateMachineFixture;
import io.actd.statemachine.operation.Command.Writes;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A put that keeps the value of its key needs a key that no earlier operation of its txn has deleted. */
class KvChecksTest {
    private static final RequestOp KEEP = RequestOp.newBuilder()
            .setRequestPut(PutRequest.newBuilder().setKey(copyFromUtf8("m")).setIgnoreValue(true))
            .build();

    @AutoClose
    private final StateMachineFixture machine = new StateMachineFixture();

    private static RequestOp put(String key) {
        return RequestOp.newBuilder()
                .setRequestPut(PutRequest.newBuilder().setKey(copyFromUtf8(key)))
                .build();
    }

    private static RequestOp delete(String key, String end) {
        return RequestOp.newBuilder()
                .setRequestDeleteRange(DeleteRangeRequest.newBuilder()
                        .setKey(copyFromUtf8(key))
                        .setRangeEnd(copyFromUtf8(end.replace("open", "\0"))))
                .build();
    }

    private Writes check(List<RequestOp> ops) {
        machine.put("m", "value");
        var state = machine.state().current();
        return KvChecks.check(state, new TxnReadView(state.store()), ops, PutOptions.getDefaultInstance());
    }

    private void assertPasses(List<RequestOp> ops) {
        assertEquals(new Writes.Operations(ops, 0), check(ops));
    }

    private void assertKeyNotFound(List<RequestOp> ops) {
        assertEquals(
                EtcdError.KEY_NOT_FOUND,
                assertThrows(RequestException.class, () -> check(ops)).error());
    }

    @ParameterizedTest
    @CsvSource({"m,''", "a,z", "m,n", "a,open", "m,open"})
    void deleteOfTheKey_countsUntilItIsPutAgain(String key, String end) {
        assertKeyNotFound(List.of(delete(key, end), KEEP));
        assertKeyNotFound(List.of(put("m"), delete(key, end), KEEP));
        assertPasses(List.of(delete(key, end), put("m"), KEEP));
        assertPasses(List.of(KEEP, delete(key, end)));
    }

    @ParameterizedTest
    @CsvSource({"l,''", "a,m", "m,m", "z,a", "n,open"})
    void deleteOfOtherKeys_doesNotCount(String key, String end) {
        assertPasses(List.of(delete(key, end), KEEP));
    }

    /** Comparing each delete with each earlier put would take many minutes. */
    @Test
    @Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void manyDeletesAfterManyPuts_areChecked() {
        var ops = new ArrayList<RequestOp>();
        for (int i = 0; i < 200_000; i++) ops.add(put("p" + i));
        for (int i = 0; i < 200_000; i++) ops.add(delete("d" + i + "a", "d" + i + "b"));
        ops.add(KEEP);
        assertPasses(ops);
    }
}

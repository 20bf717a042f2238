package io.actd.testkit.check;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.Message;
import io.actd.protocol.api.Compare;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RangeResponse;
import io.actd.protocol.api.RequestOp;
import io.actd.protocol.api.ResponseOp;
import io.actd.protocol.api.TxnRequest;
import io.actd.protocol.api.TxnResponse;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Two independently written models must give the same responses. */
class KeyValueModelTest {
    private static final int SEEDS = 200;

    @Test
    void randomHistories_matchMvccModel() {
        for (long seed = 0; seed < SEEDS; seed++) {
            MvccModel mvcc = new MvccModel();
            KeyValueModel model = new KeyValueModel();
            KeyValueModel.State keyValues = model.initial();
            for (Operation operation : SimulatedHistory.window(seed).operations()) {
                if (!KeyValueModel.supports(operation.request())) continue;
                Message response = mvcc.apply(operation.request()).response();
                Optional<KeyValueModel.State> next = model.step(keyValues, operation.withResponse(response));
                assertTrue(next.isPresent(), "seed " + seed + ": " + operation);
                keyValues = next.get();
                var all = mvcc.keyValues(KeyRange.ZERO, KeyRange.ZERO, mvcc.revision());
                assertEquals(new KeyValueModel(all).initial(), keyValues, "seed " + seed + ": " + operation);
            }
        }
    }

    @Test
    void wrongResponse_doesNotMatch() {
        KeyValueModel model = new KeyValueModel(List.of(HistoryFixtures.keyValue("k", "v", 2, 3, 2)));
        RangeResponse correct = HistoryFixtures.rangeAt(3, HistoryFixtures.keyValue("k", "v", 2, 3, 2));
        assertTrue(matches(model, correct));
        assertFalse(matches(model, HistoryFixtures.rangeAt(3, HistoryFixtures.keyValue("k", "other", 2, 3, 2))));
        assertFalse(matches(model, HistoryFixtures.rangeAt(3, HistoryFixtures.keyValue("k", "v", 2, 3, 1))));
        assertFalse(matches(model, HistoryFixtures.rangeAt(3)));
        assertFalse(matches(model, correct.toBuilder().setCount(2).build()));
        assertFalse(matches(model, correct.toBuilder().setMore(true).build()));
    }

    private static boolean matches(KeyValueModel model, RangeResponse response) {
        return model.step(model.initial(), HistoryFixtures.success(HistoryFixtures.get("k"), 0, 1, response))
                .isPresent();
    }

    @Test
    void requestThatNeedsRevisions_isUnsupported() {
        RangeRequest get = HistoryFixtures.get("k");
        assertTrue(KeyValueModel.supports(get));
        assertFalse(KeyValueModel.supports(get.toBuilder().setRevision(3).build()));
        assertFalse(KeyValueModel.supports(get.toBuilder().setSerializable(true).build()));
        TxnRequest create = HistoryFixtures.create("k", "v");
        assertTrue(KeyValueModel.supports(create));
        Compare newer = create.getCompare(0).toBuilder()
                .setModRevision(3)
                .setTarget(Compare.CompareTarget.MOD)
                .build();
        assertFalse(
                KeyValueModel.supports(create.toBuilder().setCompare(0, newer).build()));
    }

    /** The model accepts any response to the read of the past, but checks the rest of the txn's response. */
    @Test
    void txnWithHistoricalRead_isCheckedExceptForThatRead() {
        TxnRequest txn = HistoryFixtures.create("new", "v").toBuilder()
                .addSuccess(RequestOp.newBuilder()
                        .setRequestRange(HistoryFixtures.get("k").toBuilder().setRevision(2)))
                .build();
        TxnResponse response = TxnResponse.newBuilder()
                .setSucceeded(true)
                .addResponses(ResponseOp.newBuilder().setResponsePut(HistoryFixtures.putAt(4)))
                .addResponses(ResponseOp.newBuilder()
                        .setResponseRange(HistoryFixtures.rangeAt(4, HistoryFixtures.keyValue("k", "of old", 2, 2, 1))))
                .build();
        KeyValueModel model = new KeyValueModel(List.of(HistoryFixtures.keyValue("k", "v", 2, 3, 2)));
        assertTrue(KeyValueModel.supports(txn));
        Operation operation = HistoryFixtures.success(txn, 0, 1, response);
        var after = model.step(model.initial(), operation);
        assertTrue(after.isPresent());
        assertEquals(2, after.get().byKey().size());
        TxnResponse failed = response.toBuilder().setSucceeded(false).build();
        assertFalse(model.step(model.initial(), operation.withResponse(failed)).isPresent());
        TxnResponse tooShort = response.toBuilder().removeResponses(1).build();
        assertFalse(
                model.step(model.initial(), operation.withResponse(tooShort)).isPresent());
    }
}

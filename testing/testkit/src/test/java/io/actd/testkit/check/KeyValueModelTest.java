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

/** Two independently written models must give the same answers. */
class KeyValueModelTest {
    private static final int SEEDS = 200;

    @Test
    void answersLikeTheModelWithRevisions() {
        for (long seed = 0; seed < SEEDS; seed++) {
            MvccModel whole = new MvccModel();
            KeyValueModel model = new KeyValueModel();
            KeyValueModel.Pairs pairs = model.initial();
            for (Operation operation : SimulatedHistory.window(seed).operations()) {
                if (!KeyValueModel.knows(operation.request())) continue;
                Message answer = whole.apply(operation.request()).response();
                Optional<KeyValueModel.Pairs> next = model.step(pairs, operation.withResponse(answer));
                assertTrue(next.isPresent(), "seed " + seed + ": " + operation);
                pairs = next.get();
                var all = whole.pairs(KeyRange.ZERO, KeyRange.ZERO, whole.revision());
                assertEquals(new KeyValueModel(all).initial(), pairs, "seed " + seed + ": " + operation);
            }
        }
    }

    @Test
    void anotherAnswer_doesNotFit() {
        KeyValueModel model = new KeyValueModel(List.of(HistoryFixtures.pair("k", "v", 2, 3, 2)));
        RangeResponse right = HistoryFixtures.found(3, HistoryFixtures.pair("k", "v", 2, 3, 2));
        assertTrue(fits(model, right));
        assertFalse(fits(model, HistoryFixtures.found(3, HistoryFixtures.pair("k", "other", 2, 3, 2))));
        assertFalse(fits(model, HistoryFixtures.found(3, HistoryFixtures.pair("k", "v", 2, 3, 1))));
        assertFalse(fits(model, HistoryFixtures.found(3)));
        assertFalse(fits(model, right.toBuilder().setCount(2).build()));
        assertFalse(fits(model, right.toBuilder().setMore(true).build()));
    }

    private static boolean fits(KeyValueModel model, RangeResponse answer) {
        return model.step(model.initial(), HistoryFixtures.answered(HistoryFixtures.get("k"), 0, 1, answer))
                .isPresent();
    }

    @Test
    void whatNeedsRevisions_isNotKnown() {
        RangeRequest get = HistoryFixtures.get("k");
        assertTrue(KeyValueModel.knows(get));
        assertFalse(KeyValueModel.knows(get.toBuilder().setRevision(3).build()));
        assertFalse(KeyValueModel.knows(get.toBuilder().setSerializable(true).build()));
        TxnRequest create = HistoryFixtures.create("k", "v");
        assertTrue(KeyValueModel.knows(create));
        Compare newer = create.getCompare(0).toBuilder()
                .setModRevision(3)
                .setTarget(Compare.CompareTarget.MOD)
                .build();
        assertFalse(KeyValueModel.knows(create.toBuilder().setCompare(0, newer).build()));
    }

    /** The model accepts any answer to the read of the past, but checks the rest of the txn's answer. */
    @Test
    void txnThatReadsThePast_isKnownButForThat() {
        TxnRequest txn = HistoryFixtures.create("new", "v").toBuilder()
                .addSuccess(RequestOp.newBuilder()
                        .setRequestRange(HistoryFixtures.get("k").toBuilder().setRevision(2)))
                .build();
        TxnResponse answer = TxnResponse.newBuilder()
                .setSucceeded(true)
                .addResponses(ResponseOp.newBuilder().setResponsePut(HistoryFixtures.putAt(4)))
                .addResponses(ResponseOp.newBuilder()
                        .setResponseRange(HistoryFixtures.found(4, HistoryFixtures.pair("k", "of old", 2, 2, 1))))
                .build();
        KeyValueModel model = new KeyValueModel(List.of(HistoryFixtures.pair("k", "v", 2, 3, 2)));
        assertTrue(KeyValueModel.knows(txn));
        Operation operation = HistoryFixtures.answered(txn, 0, 1, answer);
        var after = model.step(model.initial(), operation);
        assertTrue(after.isPresent());
        assertEquals(2, after.get().byKey().size());
        TxnResponse failed = answer.toBuilder().setSucceeded(false).build();
        assertFalse(model.step(model.initial(), operation.withResponse(failed)).isPresent());
        TxnResponse tooShort = answer.toBuilder().removeResponses(1).build();
        assertFalse(
                model.step(model.initial(), operation.withResponse(tooShort)).isPresent());
    }
}

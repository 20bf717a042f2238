package io.actd.statemachine.kv;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.protocol.EtcdError;
import io.actd.protocol.RequestException;
import io.actd.protocol.api.DeleteRangeRequest;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.RequestOp;
import io.actd.protocol.api.TxnRequest;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The large cases would take many minutes if each put were compared with each delete. */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class TxnOverlapsTest {
    private static final int MANY = 100_000;

    private static final List<ByteString> KEYS = Stream.of(
                    "00", "0000", "01", "61", "6100", "6161", "62", "63", "64", "65", "7f", "80", "8000", "ff", "ffff")
            .map(ByteString::fromHex)
            .toList();

    private static RequestOp put(ByteString key) {
        return RequestOp.newBuilder()
                .setRequestPut(PutRequest.newBuilder().setKey(key))
                .build();
    }

    private static RequestOp delete(ByteString key, ByteString end) {
        return RequestOp.newBuilder()
                .setRequestDeleteRange(
                        DeleteRangeRequest.newBuilder().setKey(key).setRangeEnd(end))
                .build();
    }

    private static RequestOp txn(List<RequestOp> success, List<RequestOp> failure) {
        return RequestOp.newBuilder()
                .setRequestTxn(TxnRequest.newBuilder().addAllSuccess(success).addAllFailure(failure))
                .build();
    }

    private static boolean overlaps(List<RequestOp> ops) {
        try {
            TxnOverlaps.requireNone(ops);
            return false;
        } catch (RequestException e) {
            assertEquals(EtcdError.DUPLICATE_KEY, e.error());
            return true;
        }
    }

    /** The rule of spec TX-4 and TX-5, which compares each put with everything that was collected before it. */
    private static final class Model {
        final Set<ByteString> puts = new HashSet<>();
        final List<KeyRange> deletes = new ArrayList<>();
        boolean overlaps;

        Model(List<RequestOp> ops) {
            ops.stream()
                    .filter(RequestOp::hasRequestDeleteRange)
                    .map(RequestOp::getRequestDeleteRange)
                    .map(delete -> KeyRange.of(delete.getKey(), delete.getRangeEnd()))
                    .filter(range -> !range.isOpen())
                    .forEach(deletes::add);
            ops.stream().filter(RequestOp::hasRequestTxn).forEach(op -> nest(op.getRequestTxn()));
            ops.stream()
                    .filter(RequestOp::hasRequestPut)
                    .forEach(op -> put(op.getRequestPut().getKey()));
        }

        private void nest(TxnRequest txn) {
            var success = new Model(txn.getSuccessList());
            var failure = new Model(txn.getFailureList());
            overlaps |= success.overlaps || failure.overlaps;
            success.puts.addAll(failure.puts);
            success.puts.forEach(this::put);
            deletes.addAll(success.deletes);
            deletes.addAll(failure.deletes);
        }

        private void put(ByteString key) {
            overlaps |= !puts.add(key) || deletes.stream().anyMatch(range -> range.contains(key));
        }
    }

    private static ByteString anyKey(Random random) {
        return KEYS.get(random.nextInt(KEYS.size()));
    }

    private static List<RequestOp> anyOps(Random random, int depth) {
        return Stream.generate(() -> switch (random.nextInt(depth == 0 ? 4 : 8)) {
                    case 0, 1 -> put(anyKey(random));
                    case 2 -> delete(anyKey(random), ByteString.EMPTY);
                    case 3 -> delete(anyKey(random), anyKey(random));
                    default -> txn(anyOps(random, depth - 1), anyOps(random, depth - 1));
                })
                .limit(random.nextInt(4))
                .toList();
    }

    @Test
    void randomTxns_getTheVerdictOfTheModel() {
        var random = new Random(1);
        int rejected = 0;
        for (int round = 0; round < 20_000; round++) {
            var ops = anyOps(random, 3);
            boolean expected = new Model(ops).overlaps;
            assertEquals(expected, overlaps(ops), ops::toString);
            if (expected) rejected++;
        }
        assertTrue(rejected > 4000 && rejected < 16_000, "both verdicts are frequent: " + rejected);
    }

    private static Stream<RequestOp> putsAndDeletes(int from, int to) {
        var prefix = "x".repeat(40);
        return IntStream.range(from, to)
                .boxed()
                .flatMap(i -> Stream.of(
                        put(copyFromUtf8(prefix + i + "/put")),
                        delete(copyFromUtf8(prefix + i + "/a"), copyFromUtf8(prefix + i + "/b"))));
    }

    @Test
    @Tag("slow")
    void manyPutsAndRangeDeletes_areChecked() {
        var ops = new ArrayList<>(putsAndDeletes(0, MANY).toList());
        assertFalse(overlaps(ops));
        ops.add(put(copyFromUtf8("x".repeat(40) + "77/a")));
        assertTrue(overlaps(ops));
    }

    @Test
    @Tag("slow")
    void manyOperationsAtTheDeepestNesting_areChecked() {
        var ops = putsAndDeletes(1000, MANY).toList();
        for (int depth = 0; depth < 499; depth++) {
            var few = putsAndDeletes(depth, depth + 1).toList();
            var nested = depth % 2 == 0 ? txn(ops, List.of()) : txn(List.of(), ops);
            ops = List.of(txn(few, few), nested);
        }
        assertFalse(overlaps(ops));
    }
}

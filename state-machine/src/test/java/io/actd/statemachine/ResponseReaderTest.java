package io.actd.statemachine;

import static io.actd.statemachine.TestRequests.everything;
import static io.actd.statemachine.TestRequests.get;
import static io.actd.statemachine.TestRequests.op;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.RecordCodec;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Outcome;
import io.actd.protocol.RequestException;
import io.actd.protocol.api.DeleteRangeRequest;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RangeResponse;
import io.actd.protocol.api.TxnRequest;
import io.actd.statemachine.kv.Range;
import io.actd.statemachine.kv.ReadOnlyTxn;
import io.actd.statemachine.kv.Txn;
import io.actd.statemachine.range.RangePages;
import io.actd.statemachine.range.ResponseReader;
import io.actd.statemachine.testkit.Operations;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Responses that are read in chunks. {@link StateMachineTest} compares those of writes with a model. */
class ResponseReaderTest {
    private static final String LARGE = "v".repeat(200_000);

    private static Outcome inChunks(Supplier<ResponseReader> open, long chunkBytes) {
        try {
            return Outcome.success(StateMachineFixture.inChunks(open.get(), chunkBytes));
        } catch (RequestException e) {
            return Outcome.failure(e.error());
        }
    }

    private static DeleteRangeRequest.Builder deleteAll() {
        return DeleteRangeRequest.newBuilder()
                .setKey(everything().getKey())
                .setRangeEnd(everything().getRangeEnd());
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5})
    void anyRange_chunksEqualTheWholeResponse(long seed) {
        var commands = new RandomCommands(seed);
        var memory = MemoryBudgets.unlimited();
        try (var machine = new StateMachineFixture()) {
            for (int i = 0; i < 400; i++) {
                machine.apply(commands.next(machine.state().store().revision()));
                if (i % 50 == 49) machine.removeCompacted();
                if (i % 120 == 119) machine.reopen();
                var state = machine.state();
                var request = commands.range(state.store().revision());
                assertEquals(
                        Operations.read(state, new Range(request)),
                        inChunks(
                                () -> Operations.locate(state, new Range(request))
                                        .open(memory.reserve()),
                                1 + commands.below(60)),
                        request::toString);
                assertEquals(0, memory.usedBytes());
            }
        }
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void anyRange_isTheSameAsAStream(long seed) {
        var commands = new RandomCommands(seed);
        try (var machine = new StateMachineFixture()) {
            var store = machine.state().store();
            for (int i = 0; i < 400; i++) {
                var request = commands.range(store.revision());
                if (store.checkRevision(request.getRevision()) != null) continue;
                var plain = RangeRequest.newBuilder()
                        .setKey(request.getKey())
                        .setRangeEnd(request.getRangeEnd())
                        .setRevision(request.getRevision());
                plain.setLimit(request.getLimit())
                        .setSortTarget(request.getSortTarget())
                        .setKeysOnly(request.getKeysOnly())
                        .setCountOnly(request.getCountOnly());
                var expected = machine.range(plain);
                var merged = RangeResponse.newBuilder();
                try (var pages = new RangePages(
                        () -> store,
                        StateMachineFixture.HEADERS,
                        plain.build(),
                        MemoryBudgets.unlimited().reserve(),
                        commands.below(2000))) {
                    pages.reserve();
                    for (var chunk = pages.next(); chunk != null; chunk = pages.next()) {
                        merged.mergeFrom(
                                commands.below(2) == 0
                                        ? chunk.decode()
                                        : RecordCodec.parse(
                                                RangeResponse.parser(),
                                                chunk.encoding().toByteArray(),
                                                Bucket.KEY));
                        machine.apply(commands.next(store.revision()));
                    }
                    assertEquals(expected, merged.build(), plain::toString);
                } catch (RequestException e) {
                    long revision = plain.getRevision() > 0
                            ? plain.getRevision()
                            : expected.getHeader().getRevision();
                    assertEquals(store.checkRevision(revision), e.error());
                }
            }
        }
    }

    /** Puts 20 large values twice, at the revisions 2 to 41, and empties the cache. */
    private static StateMachineFixture withLargeValues() {
        var machine = new StateMachineFixture();
        for (int i = 0; i < 40; i++) machine.put("k%02d".formatted(i % 20), LARGE);
        machine.reopen();
        return machine;
    }

    static Stream<RangeRequest.Builder> listsWithoutValues() {
        return Stream.of(
                everything().setKeysOnly(true),
                everything().setKeysOnly(true).setRevision(21),
                everything().setKeysOnly(true).setMinModRevision(30).setMaxCreateRevision(15),
                everything().setKeysOnly(true).setSortTarget(RangeRequest.SortTarget.VERSION),
                everything().setCountOnly(true),
                everything().setMinCreateRevision(22));
    }

    @ParameterizedTest
    @MethodSource("listsWithoutValues")
    void listWithoutValues_readsNoRecord(RangeRequest.Builder request) {
        try (var machine = withLargeValues()) {
            long before = machine.readBytes();

            var response = Operations.locate(machine.state(), new Range(request.build()));
            StateMachineFixture.inChunks(response.open(MemoryBudgets.unlimited().reserve()), 100);

            assertEquals(before, machine.readBytes());
            if (request.getKeysOnly()) assertTrue(response.isSmall());
        }
    }

    @Test
    void filteredOrSortedList_readsOnlyTheValuesThatItReturns() {
        try (var machine = withLargeValues()) {
            long before = machine.readBytes();

            var newest = machine.range(everything().setMinModRevision(41)).getKvs(0);
            var oldest = machine.range(everything()
                            .setSortTarget(RangeRequest.SortTarget.MOD)
                            .setLimit(1))
                    .getKvs(0);

            assertEquals(newest.getSerializedSize() + oldest.getSerializedSize(), machine.readBytes() - before);
        }
    }

    @Test
    void keysOnlyBeforeADelete_hasTheRevisionsOfThatTime() {
        try (var machine = new StateMachineFixture()) {
            machine.put("k", "1");
            machine.put("k", "2");
            machine.delete(deleteAll());
            for (int i = 0; i < 3; i++) machine.put("k", "again");

            for (long revision : List.of(2, 3, 5, 6, 7)) {
                var whole = machine.range(get("k").setRevision(revision)).getKvs(0);
                assertEquals(
                        whole.toBuilder().clearValue().build(),
                        machine.range(get("k").setRevision(revision).setKeysOnly(true))
                                .getKvs(0));
            }
        }
    }

    @Test
    void sortedRange_holdsNoMoreThanItsMemory() {
        try (var machine = new StateMachineFixture()) {
            for (int i = 0; i < 5_000; i++) machine.put("k%04d".formatted(i), "v" + (i * 7) % 5_000);
            var state = machine.state();
            var byValue = everything()
                    .setSortTarget(RangeRequest.SortTarget.VALUE)
                    .setSortOrder(RangeRequest.SortOrder.DESCEND);
            var tight = MemoryBudgets.ofHeap(5_000_000).of(MemoryBudgets.Budget.REPLIES);
            assertEquals(
                    Outcome.failure(EtcdError.TOO_MANY_REQUESTS),
                    inChunks(
                            () -> Operations.locate(state, new Range(byValue.build()))
                                    .open(tight.reserve()),
                            100));
            var some = byValue.setLimit(10).setKeysOnly(true).build();
            assertEquals(
                    Operations.read(state, new Range(some)),
                    inChunks(() -> Operations.locate(state, new Range(some)).open(tight.reserve()), 100));
            assertEquals(0, tight.usedBytes());
        }
    }

    @Test
    void largeValues_countInTheMemoryOfTheReader() {
        try (var machine = new StateMachineFixture()) {
            for (int i = 0; i < 3; i++) machine.put("k" + i, LARGE.repeat(5));
            var memory = MemoryBudgets.ofHeap(20_000_000).of(MemoryBudgets.Budget.REPLIES);
            memory.acquire(1); // an unused budget admits any amount

            try (var reader = Operations.locate(
                            machine.state(), new Range(everything().build()))
                    .open(memory.reserve())) {
                assertEquals(
                        EtcdError.TOO_MANY_REQUESTS,
                        assertThrows(RequestException.class, reader::prepare).error());
            }
        }
    }

    @Test
    void singleKeysOfATxn_addUpToALongRead() {
        try (var machine = new StateMachineFixture()) {
            machine.put("k", LARGE);
            var txn = TxnRequest.newBuilder().addSuccess(op(get("k"))).addSuccess(op(get("k")));
            assertFalse(Operations.isLong(machine.state(), new ReadOnlyTxn(txn.build())));
            assertTrue(Operations.isLong(
                    machine.state(),
                    new ReadOnlyTxn(txn.addSuccess(op(get("k")))
                            .addSuccess(op(get("k")))
                            .build())));
        }
    }

    @Test
    void txnWithManyCounts_isMeasuredOneRangeAtATime() {
        try (var machine = new StateMachineFixture()) {
            machine.put("k", "v");
            var txn = TxnRequest.newBuilder();
            for (int i = 0; i < 200; i++) txn.addSuccess(op(everything().setCountOnly(true)));
            var response = Operations.locate(machine.state(), new ReadOnlyTxn(txn.build()));
            assertFalse(response.isSmall());
            var reader = response.open(MemoryBudgets.unlimited().reserve());
            int steps = 1;
            while (reader.measureNext()) steps++;
            assertEquals(200, steps);
            assertEquals(response.readAll(), StateMachineFixture.inChunks(reader, 100));
        }
    }

    @Test
    void txnThatHasBecomeLong_isNotReadWhole() {
        try (var machine = new StateMachineFixture()) {
            var txn = TxnRequest.newBuilder();
            for (int i = 0; i < 128; i++) txn.addSuccess(op(get("k")));
            assertFalse(Operations.isLong(machine.state(), new ReadOnlyTxn(txn.build())));
            machine.put("k", LARGE);
            assertFalse(Operations.locate(machine.state(), new ReadOnlyTxn(txn.build()))
                    .isSmall());
        }
    }

    @Test
    void rangeAtAnOldRevision_isLongByWhatItReadsThere() {
        try (var machine = new StateMachineFixture()) {
            for (int i = 0; i < 3; i++) machine.put("k" + i, LARGE);
            machine.delete(deleteAll());
            assertFalse(
                    Operations.isLong(machine.state(), new Range(everything().build())));
            assertTrue(Operations.isLong(
                    machine.state(), new Range(everything().setRevision(4).build())));
        }
    }

    /** The transaction of a lock counts the whole queue. */
    @Test
    void oneLargeKeyAndACount_isSmallUnlikeTheFullRange() {
        try (var machine = new StateMachineFixture()) {
            for (int i = 0; i < 3; i++) machine.put("k" + i, LARGE.repeat(5));
            var txn = TxnRequest.newBuilder().addSuccess(op(get("k0")));
            assertFalse(Operations.isLong(
                    machine.state(),
                    new ReadOnlyTxn(txn.clone()
                            .addSuccess(op(everything().setCountOnly(true)))
                            .build())));
            assertTrue(Operations.isLong(
                    machine.state(),
                    new ReadOnlyTxn(txn.addSuccess(op(everything())).build())));
        }
    }

    @Test
    void nestedTxns_haveALimitOnAllTheirOperations() {
        var txn = TxnRequest.newBuilder().addSuccess(op(get("k")));
        for (int depth = 1; depth <= 3; depth++) {
            assertEquals(null, Operations.validate(new Txn(txn.build()), 128));
            var inner = op(txn);
            txn = TxnRequest.newBuilder();
            for (int i = 0; i < 30; i++) txn.addSuccess(inner);
        }
        assertEquals(EtcdError.TOO_MANY_OPS, Operations.validate(new Txn(txn.build()), 128));
    }
}

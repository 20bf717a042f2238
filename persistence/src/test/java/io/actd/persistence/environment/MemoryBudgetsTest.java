package io.actd.persistence.environment;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.persistence.environment.MemoryBudgets.Budget;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class MemoryBudgetsTest {
    private static final int LARGEST_REQUEST_BYTES = 3 << 19;

    @ParameterizedTest
    @ValueSource(longs = {256, 512, 1024, 16 * 1024})
    void limits_leaveRoomInAnyHeap_andHoldSeveralLargeRequests(long heapMib) {
        long heapBytes = heapMib << 20;
        var memory = MemoryBudgets.ofHeap(heapBytes);
        for (var holder : List.of(Budget.LOG, Budget.REQUESTS, Budget.PROPOSALS, Budget.PEERS, Budget.REPLIES)) {
            assertTrue(memory.of(holder).limitBytes() >= 8 * LARGEST_REQUEST_BYTES, holder.label());
        }
        var state = memory.of(Budget.STATE);
        for (long stateBytes : List.of(0L, state.limitBytes() / 2, state.limitBytes())) {
            state.hold(stateBytes);
            var others = Arrays.stream(Budget.values())
                    .filter(holder -> holder != Budget.STATE)
                    .mapToLong(holder -> memory.of(holder).limitBytes());
            assertTrue(stateBytes + others.sum() <= heapBytes / 100 * 90, "with a state of " + stateBytes);
        }
    }

    @Test
    void largeHeap_takesAHundredOfTheLargestRequestsAtOnce() {
        var requests = MemoryBudgets.ofHeap(4L << 30).of(Budget.REQUESTS);
        for (int i = 0; i < 100; i++) assertTrue(requests.tryTake(LARGEST_REQUEST_BYTES));
    }

    @Test
    void fullHolder_takesNoMore_untilSomeIsFree() {
        var share = MemoryBudgets.ofHeap(1 << 30).of(Budget.REPLIES);
        long limit = share.limitBytes();
        assertTrue(share.tryTake(limit - 10));
        assertFalse(share.tryTake(11));
        assertTrue(share.tryTake(10));
        assertTrue(share.isFull());
        share.free(limit - 10);
        assertEquals(10, share.heldBytes());
        assertTrue(share.tryTake(11));
    }

    @Test
    void emptyHolder_takesWhatIsLargerThanItsLimit() {
        var share = MemoryBudgets.ofHeap(1 << 28).of(Budget.PROPOSALS);
        assertTrue(share.tryTake(2 * share.limitBytes()));
        assertFalse(share.tryTake(1));
        share.free(2 * share.limitBytes());
        assertTrue(share.tryTake(1));
    }

    @Test
    void members_inOneProcess_shareItsHeap() {
        var one = MemoryBudgets.ofProcess().of(Budget.REPLIES);
        long before = one.limitBytes();
        var other = MemoryBudgets.ofProcess().of(Budget.REPLIES);
        assertEquals(before / 2, one.limitBytes(), 1);
        assertEquals(one.limitBytes(), other.limitBytes());
        MemoryBudgets.leaveProcess();
        assertEquals(before, one.limitBytes());
        MemoryBudgets.leaveProcess();
    }

    @Test
    void members_inOneProcess_countForThemselves() {
        var one = MemoryBudgets.ofHeap(1 << 30);
        var other = MemoryBudgets.ofHeap(1 << 30);
        one.of(Budget.LOG).take(5);
        assertEquals(0, other.of(Budget.LOG).heldBytes());
        assertEquals(0, one.of(Budget.WATCHES).heldBytes());
    }

    @Test
    void greedyConnections_leaveRoomForOthers() {
        var memory = MemoryBudgets.ofHeap(1 << 30).withLimit(Budget.REQUESTS, 4_000_000);
        var total = memory.of(Budget.REQUESTS);
        var first = memory.forConnection().of(Budget.REQUESTS);
        while (first.tryTake(1000)) {}
        assertEquals(3_000_000, total.heldBytes());
        assertTrue(memory.forConnection().of(Budget.REQUESTS).tryTake(1_000_000));

        var late = memory.forConnection().of(Budget.REQUESTS);
        assertTrue(late.tryTake(32 << 10));
        assertFalse(late.tryTake(1));
        first.free(3_000_000);
        assertEquals(1_000_000 + (32 << 10), total.heldBytes());

        while (memory.forConnection().of(Budget.REQUESTS).tryTake(1000)) {}
        assertEquals(8_000_000, total.heldBytes(), 1000);
    }
}

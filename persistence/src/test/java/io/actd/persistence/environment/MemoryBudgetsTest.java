package io.actd.persistence.environment;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.persistence.environment.MemoryBudgets.Budget;
import io.actd.persistence.environment.MemoryBudgets.Part;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class MemoryBudgetsTest {
    private static final int LARGEST_REQUEST_BYTES = 3 << 19;

    @ParameterizedTest
    @ValueSource(longs = {256, 512, 1024, 16 * 1024})
    void anyHeapSize_leavesHeadroomAndFitsSeveralLargeRequests(long heapMib) {
        long heapBytes = heapMib << 20;
        var memory = MemoryBudgets.ofHeap(heapBytes);
        for (var budget : List.of(Budget.REQUESTS, Budget.REPLIES)) {
            assertTrue(memory.of(budget).limitBytes() >= 8 * LARGEST_REQUEST_BYTES, budget.label());
        }
        var state = memory.of(Budget.STATE);
        for (long stateBytes : List.of(0L, state.limitBytes() / 2, state.limitBytes())) {
            state.setUsedBytes(stateBytes);
            memory.onStateChanged();
            var others = Arrays.stream(Budget.values())
                    .filter(budget -> budget != Budget.STATE)
                    .mapToLong(budget -> memory.of(budget).limitBytes());
            assertTrue(stateBytes + others.sum() <= heapBytes / 100 * 90, "with a state of " + stateBytes);
        }
    }

    @Test
    void largeHeap_admitsAHundredMaxSizeRequests() {
        var requests = MemoryBudgets.ofHeap(4L << 30).of(Budget.REQUESTS);
        for (int i = 0; i < 100; i++) assertTrue(requests.tryAcquire(LARGEST_REQUEST_BYTES));
    }

    @Test
    void fullBudget_rejectsUntilBytesAreReleased() {
        var share = MemoryBudgets.ofHeap(1 << 30).of(Budget.REPLIES);
        long limit = share.limitBytes();
        assertTrue(share.tryAcquire(limit - 10));
        assertFalse(share.tryAcquire(11));
        assertTrue(share.tryAcquire(10));
        assertTrue(share.isFull());
        share.release(limit - 10);
        assertEquals(10, share.usedBytes());
        assertTrue(share.tryAcquire(11));
    }

    @Test
    void emptyBudget_admitsMoreThanItsLimit() {
        var share = MemoryBudgets.ofHeap(1 << 28).of(Budget.REPLIES);
        assertTrue(share.tryAcquire(2 * share.limitBytes()));
        assertFalse(share.tryAcquire(1));
        share.release(2 * share.limitBytes());
        assertTrue(share.tryAcquire(1));
    }

    @Test
    void membersInOneProcess_shareItsHeap() {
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
    void separateMembers_trackUsageSeparately() {
        var one = MemoryBudgets.ofHeap(1 << 30);
        var other = MemoryBudgets.ofHeap(1 << 30);
        one.of(Budget.LOG).acquire(5);
        assertEquals(0, other.of(Budget.LOG).usedBytes());
        assertEquals(0, one.of(Budget.REPLIES).usedBytes());
    }

    @Test
    void part_hasItsOwnLimitAndCountsForItsBudget() {
        var memory = MemoryBudgets.ofHeap(100_000);
        var first = memory.of(new Part(Budget.CACHES, "first", 3, 1));
        var second = memory.of(new Part(Budget.CACHES, "second", 4, 1));
        assertTrue(first.tryAcquire(3000));
        assertFalse(first.tryAcquire(1));
        assertTrue(second.tryAcquire(500));
        assertEquals(3500, memory.of(Budget.CACHES).usedBytes());
        assertThrows(IllegalArgumentException.class, () -> memory.of(new Part(Budget.CACHES, "third", 1, 1)));
    }
}

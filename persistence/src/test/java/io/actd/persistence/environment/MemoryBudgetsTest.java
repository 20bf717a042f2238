package io.actd.persistence.environment;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.persistence.environment.MemoryBudgets.Budget;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class MemoryBudgetsTest {
    private static final int LARGEST_REQUEST_BYTES = 3 << 19;

    private final MemoryBudgets member = MemoryBudgets.ofHeap(1 << 30).withLimit(Budget.REQUESTS, 8_000_000);
    private final MemoryBudgets.Share total = member.of(Budget.REQUESTS);
    private final List<MemoryBudgets.Share> connections = new ArrayList<>();

    @ParameterizedTest
    @ValueSource(longs = {256, 512, 1024, 16 * 1024})
    void anyHeapSize_leavesHeadroomAndFitsSeveralLargeRequests(long heapMib) {
        long heapBytes = heapMib << 20;
        var memory = MemoryBudgets.ofHeap(heapBytes);
        for (var budget : List.of(Budget.LOG, Budget.REQUESTS, Budget.PROPOSALS, Budget.PEERS, Budget.REPLIES)) {
            assertTrue(memory.of(budget).limitBytes() >= 8 * LARGEST_REQUEST_BYTES, budget.label());
        }
        var state = memory.of(Budget.STATE);
        for (long stateBytes : List.of(0L, state.limitBytes() / 2, state.limitBytes())) {
            state.setUsedBytes(stateBytes);
            var others = Arrays.stream(Budget.values())
                    .filter(budget -> budget != Budget.STATE)
                    .mapToLong(budget -> memory.of(budget).limitBytes());
            assertTrue(stateBytes + others.sum() <= heapBytes / 100 * 90, "with a state of " + stateBytes);
        }
    }

    @Test
    void allBudgetsAndReservesAreFull_headroomIsLeft() {
        long heapBytes = 128 << 20;
        var memory = MemoryBudgets.ofHeap(heapBytes);
        var ofClients = List.of(
                Budget.REQUESTS,
                Budget.CONNECTIONS,
                Budget.CALLS,
                Budget.OPEN_CALLS,
                Budget.RENEWALS,
                Budget.REPLIES,
                Budget.WATCHERS);
        long usedBytes = 0;
        for (var budget : EnumSet.complementOf(EnumSet.of(Budget.STATE, Budget.CACHE))) {
            memory.of(budget).acquire(memory.of(budget).limitBytes());
            for (int i = 0; ofClients.contains(budget) && i < 400; i++)
                fill(memory.forConnection().forClient(i, i % 2 == 0).of(budget));
            usedBytes += memory.of(budget).usedBytes();
        }
        assertTrue(usedBytes <= heapBytes / 100 * 90, 100 * usedBytes / heapBytes + " %");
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
        var share = MemoryBudgets.ofHeap(1 << 28).of(Budget.PROPOSALS);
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
        assertEquals(0, one.of(Budget.WATCHES).usedBytes());
    }

    @Test
    void greedyConnection_leavesCapacityForTheOthersOfItsClient() {
        assertEquals(6_000_000, fill(connectionOf("a", false)), 1000);
        assertTrue(connectionOf("a", false).tryAcquire(900_000));
    }

    @Test
    void clientWithManyConnections_leavesCapacityForOtherClientsAndClasses() {
        for (int i = 0; i < 1000; i++) fill(connectionOf("a", false));
        assertEquals(7_000_000 + 875_000, total.usedBytes(), 2000);
        assertFalse(connectionOf("a", false).hasRoom(1000));
        assertTrue(connectionOf("a", true).tryAcquire(32 << 10));
        assertTrue(connectionOf("b", false).tryAcquire(LARGEST_REQUEST_BYTES));
        assertTrue(connectionOf("c", false).tryAcquire(32 << 10));
    }

    @Test
    void clientHasUsedUpItsShare_itsModestConnectionIsServed() {
        for (int i = 0; i < 20; i++) fill(connectionOf("a", false));
        assertTrue(connectionOf("a", false).tryAcquire(32 << 10));
    }

    @Test
    void anyNumberOfClients_staysWithinTheReservesAndReturnsEverything() {
        for (int i = 0; i < 1000; i++) fill(connectionOf(i, i % 2 == 0));
        assertEquals(8_000_000 + 1_000_000 + 500_000, total.usedBytes(), 5000);
        connections.forEach(share -> share.release(share.usedBytes()));
        assertEquals(0, total.usedBytes());
        assertEquals(6_000_000, fill(connectionOf(999, false)), 1000);
    }

    private MemoryBudgets.Share connectionOf(Object client, boolean privileged) {
        connections.add(member.forConnection().forClient(client, privileged).of(Budget.REQUESTS));
        return connections.getLast();
    }

    private static long fill(MemoryBudgets.Share share) {
        while (share.tryAcquire(1000)) {}
        return share.usedBytes();
    }
}

package io.actd.requests.memory;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.persistence.environment.MemoryBudgets;
import io.actd.persistence.environment.MemoryBudgets.Budget;
import io.actd.persistence.mvcc.MvccStore;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import org.junit.jupiter.api.Test;

class ClientMemoryTest {
    private static final int LARGEST_REQUEST_BYTES = 3 << 19;

    private final ClientMemory root =
            ClientMemory.of(MemoryBudgets.ofHeap(1 << 30).withLimit(Budget.REQUESTS, 8_000_000));
    private final MemoryBudgets.Pool total = root.total(Budget.REQUESTS);
    private final List<ConnectionShare> connections = new ArrayList<>();

    @Test
    void allBudgetsAndReservesAreFull_headroomIsLeft() {
        long heapBytes = 128 << 20;
        var memory = MemoryBudgets.ofHeap(heapBytes);
        var ofClients =
                List.of(Budget.CONNECTIONS, Budget.REQUESTS, Budget.REPLIES, Budget.LONG_LIVED, Budget.RENEWALS);
        var clients = ClientMemory.of(memory);
        long usedBytes = -memory.of(MvccStore.CACHE).limitBytes(); // outside the heap
        for (var budget : EnumSet.complementOf(EnumSet.of(Budget.STATE))) {
            memory.of(budget).acquire(memory.of(budget).limitBytes());
            for (int i = 0; ofClients.contains(budget) && i < 400; i++) {
                fill(clients.forConnection().forClient(i, i % 2 == 0).of(budget));
            }
            usedBytes += memory.of(budget).usedBytes();
        }
        assertTrue(usedBytes <= heapBytes / 100 * 90, 100 * usedBytes / heapBytes + " %");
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

    private ConnectionShare connectionOf(Object client, boolean privileged) {
        connections.add(root.forConnection().forClient(client, privileged).of(Budget.REQUESTS));
        return connections.getLast();
    }

    private static long fill(MemoryBudgets.Share share) {
        while (share.tryAcquire(1000)) {}
        return share.usedBytes();
    }
}

package io.actd.actors.queue;

import static org.junit.jupiter.api.Assertions.*;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.statemachine.operation.Operation.Priority;
import java.util.Random;
import java.util.TreeSet;
import java.util.function.IntFunction;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class FairQueueTest {
    private final FairQueue<String> queue = new FairQueue<>();

    private record Flow(Priority priority, Object client, Object connection) implements FairQueue.Flow {}

    private static Flow flow(String user, int connection) {
        return new Flow(Priority.NORMAL, user, connection);
    }

    private void add(Flow flow, int count, long cost, String name) {
        for (int i = 0; i < count; i++) queue.add(flow, cost, name);
    }

    private int served(String name, int among) {
        return (int)
                Stream.generate(queue::poll).limit(among).filter(name::equals).count();
    }

    @Test
    void moreConnections_buyNothing() {
        for (int i = 0; i < 100; i++) add(flow("a", i), 10, 1, "a");
        add(flow("b", 0), 1000, 1, "b");
        assertEquals(200, served("b", 400));
    }

    @Test
    void expensiveItems_areServedLessOften() {
        add(flow("a", 0), 1000, 9, "a");
        add(flow("b", 0), 1000, 1, "b");
        assertEquals(90, served("b", 100));
    }

    @Test
    void floodOnOneConnection_delaysAnotherOfTheSameClientByOneItem() {
        add(flow("kubernetes", 0), 10_000, 1, "event");
        for (int i = 0; i < 1000; i++) {
            add(flow("kubernetes", 1), 1, 1, "lease");
            assertEquals(1, served("lease", 2));
        }
    }

    @Test
    void manyClientsOfOneClass_leaveTheOtherClassesTheirShares() {
        for (int i = 0; i < 1000; i++) add(flow("a" + i, 0), 1, 4, "normal");
        add(new Flow(Priority.ADMIN, "member", 0), 1000, 4, "admin");
        add(new Flow(Priority.BULK, "member", 0), 1000, 4, "bulk");
        assertEquals(40, served("admin", 90));
        assertEquals(10, served("bulk", 90));
    }

    @Test
    void cheapItem_overtakesTheExpensiveOnesOfManyClients() {
        for (int i = 0; i < 50; i++) add(flow("a" + i, 0), 10, 1000, "large");
        for (int i = 0; i < 100; i++) {
            queue.poll();
            add(flow("b", 0), 1, 1, "small");
            assertEquals(1, served("small", 2));
        }
    }

    @Test
    void clientWithOneItemAtATime_paysItsMeasuredCost() {
        add(flow("b", 0), 1000, 1, "b");
        queue.charge(flow("a", 0), 100);
        add(flow("a", 1), 1, 1, "a");
        assertEquals(0, served("a", 100));
        assertEquals(1, served("a", 2));
    }

    @Test
    void newConnectionForEachItem_doesNotStarveAnOldConnection() {
        add(flow("a", 0), 1, 4, "old");
        int old = 0;
        for (int i = 1; i < 200; i++) {
            add(flow("a", i), 1, 1, "new");
            old += served("old", 1);
        }
        assertEquals(1, old);
    }

    @Test
    void randomOperations_loseNothingAndKeepTheOrderOfEachFlow() {
        var random = new Random(1);
        var numbers = new FairQueue<Integer>();
        var model = new TreeSet<Integer>();
        IntFunction<Flow> flowOf = n -> new Flow(Priority.values()[n % 5], "u" + n % 3, n % 4);
        for (int n = 0; n < 20_000; n++) {
            int choice = random.nextInt(100);
            if (choice < 45) {
                numbers.add(flowOf.apply(n), random.nextInt(1000), n);
                model.add(n);
            } else if (choice < 55) {
                numbers.charge(flowOf.apply(n), random.nextInt(5000));
            } else if (choice == 55) {
                numbers.removeIf(each -> each % 7 == 0).forEach(model::remove);
                assertTrue(model.stream().noneMatch(each -> each % 7 == 0));
            } else if (!model.isEmpty()) {
                int next = numbers.poll();
                assertTrue(model.remove(next));
                assertTrue(model.headSet(next).stream().noneMatch(older -> older % 60 == next % 60));
            }
            assertEquals(model.size(), numbers.size());
        }
    }
}

package io.actd.grpc.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.ConfigFactory;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.requests.scheduler.Client;
import io.actd.requests.scheduler.Flow;
import io.actd.statemachine.operation.Operation;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class LoopQueuesTest {
    private final EmbeddedChannel loop = new EmbeddedChannel();
    private final List<String> started = new ArrayList<>();
    private boolean scarce;
    private long nanos;
    private final LoopQueues queues = new LoopQueues(
            loop.eventLoop(),
            MemoryBudgets.ofHeap(1 << 30).of(MemoryBudgets.Budget.REQUESTS),
            () -> scarce,
            ConfigFactory.load(),
            () -> nanos);

    private void send(String user, int connections, int requests) {
        for (int i = 0; i < requests; i++) {
            var flow = new Flow(Operation.Priority.NORMAL, new Client(Client.Kind.USER, user), i % connections);
            if (queues.tryStart()) started.add(user);
            else queues.startLater(flow, () -> started.add(user));
        }
    }

    @Test
    void clientWithManyConnections_getsNoMoreTurnsThanAnother() {
        send("many", 100, 2000);
        assertEquals(LoopQueues.REQUESTS_PER_ITERATION, started.size());
        send("one", 1, 200);
        while (loop.runScheduledPendingTasks() >= 0) {}
        assertEquals(2200, started.size());
        assertEquals(LoopQueues.REQUESTS_PER_ITERATION + 400, started.lastIndexOf("one"), 32);
        assertTrue(queues.tryStart());
    }

    @Test
    void slowRequests_otherTasksOfTheLoopWaitForOneTurn() {
        var flow = new Flow(Operation.Priority.NORMAL, new Client(Client.Kind.USER, "slow"), 0);
        for (int i = 0; i < LoopQueues.REQUESTS_PER_ITERATION; i++) {
            queues.startLater(flow, () -> {
                nanos += LoopQueues.ITERATION_NANOS;
                started.add("request");
            });
        }
        loop.eventLoop().schedule(() -> started.add("event"), 0, TimeUnit.NANOSECONDS);
        while (loop.runScheduledPendingTasks() >= 0) {}
        assertEquals(16, started.indexOf("event"));
        assertEquals(LoopQueues.REQUESTS_PER_ITERATION + 1, started.size());
    }

    @Test
    void scarceMemory_queueDoesNotGrow() {
        scarce = true;
        send("many", 100, 2000);
        assertEquals(2000, started.size());
    }
}

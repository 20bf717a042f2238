package io.actd.node.dispatch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.ConfigFactory;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.Scheduler;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The parts of the contract of a Pekko scheduler on which actors and dispatchers rely. */
final class ExecutorSchedulerTest {
    private static final Duration NEVER = Duration.ofDays(1);

    private final ActorSystem system = ActorSystem.create(
            "test", ConfigFactory.parseString("pekko.scheduler.implementation = " + ExecutorScheduler.class.getName()));
    private final Scheduler scheduler = system.scheduler();
    private final List<String> ran = new CopyOnWriteArrayList<>();

    @AfterEach
    void terminate() {
        system.terminate();
        system.getWhenTerminated().toCompletableFuture().join();
    }

    @Test
    void periodicTasks_repeatUntilCancelled() throws InterruptedException {
        var interval = Duration.ofMillis(1);
        var atRate = new CountDownLatch(3);
        var withDelay = new CountDownLatch(3);
        var timers = List.of(
                scheduler.scheduleAtFixedRate(interval, interval, atRate::countDown, system.dispatcher()),
                scheduler.scheduleWithFixedDelay(interval, interval, withDelay::countDown, system.dispatcher()));

        assertTrue(atRate.await(1, TimeUnit.MINUTES) && withDelay.await(1, TimeUnit.MINUTES));
        for (var timer : timers) {
            assertFalse(timer.isCancelled());
            timer.cancel();
            assertTrue(timer.isCancelled());
        }
    }

    @Test
    void closed_runsOnlyTasksThatAskForItAndRejectsNewOnes() {
        Scheduler.TaskRunOnClose cleanUp = () -> ran.add("clean-up");
        scheduler.scheduleOnce(NEVER, cleanUp, system.dispatcher());
        scheduler.scheduleOnce(NEVER, () -> ran.add("timeout"), system.dispatcher());

        terminate();
        assertInstanceOf(ExecutorScheduler.class, scheduler).closed.join();

        assertEquals(List.of("clean-up"), ran);
        assertThrows(IllegalStateException.class, () -> scheduler.scheduleOnce(NEVER, () -> {}, system.dispatcher()));
    }
}

package io.actd.simulation.scheduler;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.actd.persistence.wal.WalBatch;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.junit.jupiter.api.Test;

/** Tests when messages arrive if their sender spends time. */
class RunQueueTest {
    private static final long SECOND = 1_000_000_000L;
    private static final ObservedJournal.Listener NO_OP = new ObservedJournal.Listener() {
        @Override
        public void onRecovered(WalBatch batch) {}

        @Override
        public void onWrite(WalBatch batch) {}
    };

    private record Arrival(String message, long nanos) {}

    private final RunQueue queue = new RunQueue(new SplittableRandom(1), new Trace(null));
    private final VirtualProcess process = new VirtualProcess("p", queue, 1);
    private final List<Arrival> arrivals = new ArrayList<>();

    private void run(Behavior<String> guardian) {
        SimulatedSystem.create(process, guardian, NO_OP);
        while (queue.step(10 * SECOND)) {}
    }

    private Behavior<String> other() {
        return Behaviors.receiveMessage(message -> {
            arrivals.add(new Arrival(message, queue.now()));
            return Behaviors.same();
        });
    }

    @Test
    void messageSentAfterBlocking_arrivesWhenBlockingEnds() {
        run(Behaviors.setup(context -> {
            var other = context.spawn(other(), "other");
            other.tell("before");
            queue.spend(SECOND);
            other.tell("after");
            return Behaviors.empty();
        }));
        assertEquals(List.of(new Arrival("before", 0), new Arrival("after", SECOND)), arrivals);
    }

    /** Also covers messages of the next step, which may begin at the end of the wait. */
    @Test
    void messagesSentAfterBlocking_arriveInOrder() {
        run(Behaviors.setup(context -> {
            var other = context.spawn(other(), "other");
            context.getSelf().tell("3");
            queue.spend(SECOND);
            other.tell("1");
            other.tell("2");
            return forwardTo(other);
        }));
        var expected = List.of(new Arrival("1", SECOND), new Arrival("2", SECOND), new Arrival("3", SECOND));
        assertEquals(expected, arrivals);
    }

    private static Behavior<String> forwardTo(ActorRef<String> other) {
        return Behaviors.receiveMessage(message -> {
            other.tell(message);
            return Behaviors.same();
        });
    }
}

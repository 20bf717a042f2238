package io.actd.api.http2;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertSame;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.stream.AbruptStageTerminationException;
import org.apache.pekko.stream.Materializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class TurnsTest {
    private static final ActorSystem SYSTEM = ActorSystem.create();

    private final Materializer materializer = Materializer.createMaterializer(SYSTEM);
    private final CompletableFuture<Throwable> failure = new CompletableFuture<>();
    private final Turns turns = new Turns(materializer, failure::complete);

    @AfterAll
    static void stop() {
        SYSTEM.terminate();
        SYSTEM.getWhenTerminated().toCompletableFuture().join();
    }

    private boolean isInStage() {
        var answer = new CompletableFuture<Boolean>();
        turns.execute(() -> answer.complete(turns.requireStage()));
        return answer.join();
    }

    @Test
    void stepsOfTwoThreads_runInOrderAndOneAtATime_alsoWhileTheyMoveToTheStage() throws InterruptedException {
        int each = 20_000;
        var seen = new ArrayList<Integer>(); // not thread-safe: overlapping turns would lose numbers
        var threads = new ArrayList<Thread>();
        for (int first : List.of(0, each)) {
            threads.add(Thread.ofPlatform().start(() -> IntStream.range(first, first + each)
                    .forEach(number -> turns.execute(() -> {
                        seen.add(number);
                        if (seen.size() == each) turns.requireStage();
                    }))));
        }
        for (var thread : threads) thread.join();
        assertEquals(true, isInStage());
        seen.sort((a, b) -> Integer.compare(a / each, b / each)); // stable: keeps the order of each thread
        assertEquals(IntStream.range(0, 2 * each).boxed().toList(), seen);
    }

    @Test
    void stepThatThrows_endsTheConnection() {
        var thrown = new IllegalStateException("a test throws this");
        turns.execute(() -> {
            throw thrown;
        });
        assertSame(thrown, failure.join());
    }

    @Test
    void stageThatIsStopped_endsTheConnection() {
        assertEquals(List.of(false, true), List.of(isInStage(), isInStage()));
        materializer.shutdown();
        assertInstanceOf(AbruptStageTerminationException.class, failure.join());
    }
}

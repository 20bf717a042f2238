package io.actd.requests;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.stream.javadsl.Sink;
import org.junit.jupiter.api.Test;

class PullSourceTest {

    @Test
    void downstreamTakesTwoElements_onlyTwoAreReadBeforeTheResourceIsClosed() {
        var kit = ActorTestKit.create();
        try {
            var readsAtClose = new CompletableFuture<Integer>();
            PullSource.<AtomicInteger, Integer>of(
                            () -> completedFuture(new AtomicInteger()),
                            reads -> completedFuture(Optional.of(reads.incrementAndGet())),
                            reads -> readsAtClose.complete(reads.get()))
                    .take(2)
                    .runWith(Sink.ignore(), kit.system());

            assertEquals(2, readsAtClose.join());
        } finally {
            kit.shutdownTestKit();
        }
    }
}

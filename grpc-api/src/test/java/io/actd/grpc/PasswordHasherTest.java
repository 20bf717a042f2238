package io.actd.grpc;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.grpc.auth.PasswordHasher;
import io.actd.requests.scheduler.Client;
import io.actd.requests.scheduler.Flow;
import io.actd.requests.scheduler.Requester;
import io.actd.statemachine.operation.Operation;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class PasswordHasherTest {
    private final ActorTestKit testKit = ActorTestKit.create();

    @AfterEach
    void stop() {
        testKit.shutdownTestKit();
    }

    private static Requester at(String address) {
        return Requester.of(new Flow(Operation.Priority.ADMIN, new Client(Client.Kind.ADDRESS, address), new Object()));
    }

    @Test
    @Tag("slow")
    void floodOfLogins_isQueuedAndOvertakenByAnotherClient() throws Exception {
        var hasher = new PasswordHasher(4, testKit.system());
        var hash = hasher.hash("secret", at("operator")).toCompletableFuture().get();
        var test = Thread.currentThread();
        var allQueued = new CompletableFuture<Void>();
        var finished = new AtomicInteger();
        Runnable count = () -> {
            if (Thread.currentThread() == test) return;
            allQueued.join();
            finished.incrementAndGet();
        };
        var flood = Stream.generate(
                        () -> hasher.matches("guess", hash, at("flooder")).thenRun(count))
                .limit(300)
                .toList();
        var before = hasher.matches("secret", hash, at("operator")).thenApply(matches -> finished.get());
        allQueued.complete(null);
        assertTrue(before.toCompletableFuture().get() < 150);
        for (var login : flood) login.toCompletableFuture().get();
    }
}

package io.actd.requests.scheduler;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.actd.statemachine.operation.Operation;
import java.util.ArrayList;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class LessorAdmissionTest {
    private record Named(String name) implements Requester {
        @Override
        public Flow flow() {
            return new Flow(Operation.Priority.LEASE, new Client(Client.Kind.USER, name), name);
        }

        @Override
        public long remainingNanos() {
            return Long.MAX_VALUE;
        }

        @Override
        public boolean isAbandoned() {
            return false;
        }

        @Override
        public void onDequeued(long waitedNanos) {}
    }

    private final LessorAdmission admission = new LessorAdmission(Runnable::run, new VirtualClock());

    @Test
    void oneClientFloods_anotherGetsOneOfTheNextTurns() {
        var started = new ArrayList<CompletableFuture<String>>();
        for (int i = 0; i < 5000; i++)
            admission.lookUp(new Named("aggressor"), () -> {
                started.add(new CompletableFuture<>());
                return started.getLast();
            });
        var victim = admission.lookUp(new Named("victim"), () -> CompletableFuture.completedFuture("served"));
        assertFalse(victim.isDone());
        started.get(0).complete("");
        started.get(1).completeExceptionally(new IllegalStateException());
        assertEquals("served", victim.getNow("waiting"));
        assertEquals(1026, started.size());
    }
}

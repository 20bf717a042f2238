package io.actd.node.server;

import io.actd.actors.member.MemberApi;
import io.actd.grpc.ApiServer;
import io.actd.grpc.transport.ClientPort;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.pattern.Patterns;

/** Sends the clients of a stopping member away, and waits for the calls that they have already made (spec OP-62). */
record ClientDrain(ActorSystem<?> system, MemberApi member, ApiServer api, List<ClientPort> ports) {
    /** The default request timeout (spec OP-61). */
    private static final Duration TIMEOUT = Duration.ofSeconds(7);

    /** Without a leader, most calls could only time out. */
    private static final Duration TIMEOUT_WITHOUT_LEADER = Duration.ofSeconds(1);

    private static final Duration POLL_INTERVAL = Duration.ofMillis(10);

    /**
     * Drains the ports, ends the endless calls, and gives the others time to finish. Completes when all ports are
     * closed.
     */
    CompletionStage<Void> run() {
        long startNanos = System.nanoTime();
        return onAll(ports, ClientPort::drain)
                .thenCompose(notified -> {
                    api.stop();
                    return awaitCalls(onAll(ports, port -> port.stop(TIMEOUT)), startNanos);
                })
                .thenCompose(done -> onAll(ports, port -> port.stop(Duration.ZERO)));
    }

    /**
     * Completes when the ports are closed and no proposal is pending, or after a timeout. Also waits for writes without
     * a connection, such as the deletion of a lock waiter's key.
     */
    private CompletionStage<Done> awaitCalls(CompletableFuture<Void> portsClosed, long startNanos) {
        var timeout = member.status().hasLeader() ? TIMEOUT : TIMEOUT_WITHOUT_LEADER;
        if ((portsClosed.isDone() && member.pendingProposals() == 0)
                || System.nanoTime() - startNanos > timeout.toNanos()) {
            return CompletableFuture.completedFuture(Done.getInstance());
        }
        return Patterns.after(POLL_INTERVAL, system, () -> awaitCalls(portsClosed, startNanos));
    }

    /** Starts the action for each port, and completes when it has ended for all. */
    static <P> CompletableFuture<Void> onAll(List<P> ports, Function<P, CompletionStage<?>> action) {
        return CompletableFuture.allOf(ports.stream()
                .map(port -> action.apply(port).toCompletableFuture())
                .toArray(CompletableFuture[]::new));
    }
}

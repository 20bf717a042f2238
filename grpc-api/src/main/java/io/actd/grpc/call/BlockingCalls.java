package io.actd.grpc.call;

import io.actd.actors.api.ReadApi;
import io.actd.protocol.EtcdError;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.pekko.actor.Cancellable;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Tracks the unary calls that may wait indefinitely, such as Lock. Such a call fails for the same reasons as a stream
 * ({@link StreamLifecycle}): its deadline expires, the leader is lost, or the server stops. Thread-safe.
 */
final class BlockingCalls {
    private final ReadApi member;
    private final ActorSystem<?> system;
    private final Duration leaderCheckInterval;
    private final Set<UnaryCall> waiting = ConcurrentHashMap.newKeySet();
    private volatile boolean stopped;

    /**
     * @param leaderCheckInterval how often to check for a leader, if the caller requires one
     */
    BlockingCalls(ReadApi member, ActorSystem<?> system, Duration leaderCheckInterval) {
        this.member = member;
        this.system = system;
        this.leaderCheckInterval = leaderCheckInterval;
    }

    void register(UnaryCall call, CompletionStage<?> terminated) {
        waiting.add(call);
        terminated.thenRun(() -> waiting.remove(call));
        if (stopped) call.abort(EtcdError.STOPPED);
        if (call.caller().deadlineNanos() != 0) terminated.thenRun(scheduleDeadline(call)::cancel);
        if (call.caller().requireLeader()) terminated.thenRun(scheduleLeaderChecks(call)::cancel);
    }

    private Cancellable scheduleDeadline(UnaryCall call) {
        return system.scheduler()
                .scheduleOnce(
                        call.caller().remainingTime(),
                        () -> call.abort(EtcdError.DEADLINE_EXCEEDED),
                        system.executionContext());
    }

    private Cancellable scheduleLeaderChecks(UnaryCall call) {
        var checksWithoutLeader = new AtomicInteger();
        Runnable check = () -> {
            if (member.status().hasLeader()) checksWithoutLeader.set(0);
            else if (checksWithoutLeader.incrementAndGet() >= StreamLifecycle.CHECKS_WITHOUT_LEADER)
                call.abort(EtcdError.NO_LEADER);
        };
        return system.scheduler()
                .scheduleWithFixedDelay(leaderCheckInterval, leaderCheckInterval, check, system.executionContext());
    }

    void stop() {
        stopped = true;
        waiting.forEach(call -> call.abort(EtcdError.STOPPED));
    }
}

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
    private final Duration leaderChecks;
    private final Set<UnaryCall> waiting = ConcurrentHashMap.newKeySet();
    private volatile boolean stopped;

    /**
     * @param leaderChecks how often to check for a leader, if the caller requires one
     */
    BlockingCalls(ReadApi member, ActorSystem<?> system, Duration leaderChecks) {
        this.member = member;
        this.system = system;
        this.leaderChecks = leaderChecks;
    }

    void watch(UnaryCall call, CompletionStage<?> ended) {
        waiting.add(call);
        ended.thenRun(() -> waiting.remove(call));
        if (stopped) call.abort(EtcdError.STOPPED);
        if (call.caller().deadlineNanos() != 0) ended.thenRun(watchDeadline(call)::cancel);
        if (call.caller().requireLeader()) ended.thenRun(watchLeader(call)::cancel);
    }

    private Cancellable watchDeadline(UnaryCall call) {
        return system.scheduler()
                .scheduleOnce(
                        call.caller().patience(),
                        () -> call.abort(EtcdError.DEADLINE_EXCEEDED),
                        system.executionContext());
    }

    private Cancellable watchLeader(UnaryCall call) {
        var checksWithoutLeader = new AtomicInteger();
        Runnable check = () -> {
            if (member.status().hasLeader()) checksWithoutLeader.set(0);
            else if (checksWithoutLeader.incrementAndGet() >= StreamLifecycle.CHECKS_WITHOUT_LEADER)
                call.abort(EtcdError.NO_LEADER);
        };
        return system.scheduler().scheduleWithFixedDelay(leaderChecks, leaderChecks, check, system.executionContext());
    }

    void stop() {
        stopped = true;
        waiting.forEach(call -> call.abort(EtcdError.STOPPED));
    }
}

package io.actd.grpc.call;

import io.actd.actors.api.Reads;
import io.actd.protocol.Refusal;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.pekko.actor.Cancellable;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * The unary calls that may wait without limit, as for a lock. Such a call ends for the same reasons as a stream ({@link CallWatch}):
 * its deadline, a lost leader, or the end of the server. Thread-safe.
 */
final class LongCalls {
    private final Reads member;
    private final ActorSystem<?> system;
    private final Duration leaderChecks;
    private final Set<Call> waiting = ConcurrentHashMap.newKeySet();
    private volatile boolean stopped;

    /** @param leaderChecks their period, if the caller asks for a leader */
    LongCalls(Reads member, ActorSystem<?> system, Duration leaderChecks) {
        this.member = member;
        this.system = system;
        this.leaderChecks = leaderChecks;
    }

    void watch(Call call, CompletionStage<?> ended) {
        waiting.add(call);
        ended.thenRun(() -> waiting.remove(call));
        if (stopped) call.abort(Refusal.STOPPED);
        if (call.caller().deadlineNanos() != 0) ended.thenRun(watchDeadline(call)::cancel);
        if (call.caller().requireLeader()) ended.thenRun(watchLeader(call)::cancel);
    }

    private Cancellable watchDeadline(Call call) {
        return system.scheduler()
                .scheduleOnce(
                        call.caller().patience(),
                        () -> call.abort(Refusal.DEADLINE_EXCEEDED),
                        system.executionContext());
    }

    private Cancellable watchLeader(Call call) {
        var checksWithoutLeader = new AtomicInteger();
        Runnable check = () -> {
            if (member.status().hasLeader()) checksWithoutLeader.set(0);
            else if (checksWithoutLeader.incrementAndGet() >= CallWatch.CHECKS_WITHOUT_LEADER)
                call.abort(Refusal.NO_LEADER);
        };
        return system.scheduler().scheduleWithFixedDelay(leaderChecks, leaderChecks, check, system.executionContext());
    }

    void stop() {
        stopped = true;
        waiting.forEach(call -> call.abort(Refusal.STOPPED));
    }
}

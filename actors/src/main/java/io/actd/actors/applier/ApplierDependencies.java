package io.actd.actors.applier;

import io.actd.actors.api.MemberListener;
import io.actd.actors.api.MemberMetrics;
import io.actd.actors.api.OperationTimer;
import io.actd.actors.lease.Lessor;
import io.actd.actors.watch.WatchActivity;
import io.actd.actors.watch.WatchHub;
import io.actd.persistence.environment.Environment;
import io.actd.statemachine.StateMachine;
import java.time.Duration;
import java.util.function.LongSupplier;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * The collaborators of the {@link Applier}.
 *
 * @param machine the state machine, which only the applier modifies
 * @param persistedIndex returns that of the latest {@code RaftStatus}, beyond which nothing may be flushed
 * @param pending the local requests that wait for their entries
 * @param readExecutor runs reads whose index is applied
 * @param flushInterval see {@code MemberConfig}
 * @param onStoreChanged runs after {@code storeFault} has changed, or a snapshot was installed
 */
public record ApplierDependencies(
        StateMachine machine,
        LongSupplier persistedIndex,
        PendingResponses pending,
        ReadExecutor readExecutor,
        ActorRef<WatchHub.Command> watchHub,
        WatchActivity watchActivity,
        ActorRef<Lessor.Command> lessor,
        ActorRef<StoreFlusher.Command> flusher,
        Duration flushInterval,
        OperationTimer flushTimer,
        Environment environment,
        MemberMetrics metrics,
        MemberListener listener,
        StoreFault storeFault,
        Runnable onStoreChanged) {}

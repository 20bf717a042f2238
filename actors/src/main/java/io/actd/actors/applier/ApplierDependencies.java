package io.actd.actors.applier;

import io.actd.actors.api.MemberListener;
import io.actd.actors.api.MemberMetrics;
import io.actd.actors.lease.Lessor;
import io.actd.actors.watch.WatchHub;
import io.actd.persistence.environment.Environment;
import io.actd.statemachine.StateMachine;
import java.time.Duration;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * The collaborators of the {@link Applier}.
 *
 * @param state the state machine, which only the applier modifies
 * @param pending the local requests that wait for their entries
 * @param readExecutor runs reads whose index is applied
 * @param flushInterval see {@code MemberConfig}
 * @param onInstalled runs after a snapshot has replaced the store
 */
public record ApplierDependencies(
        StateMachine state,
        PendingResponses pending,
        ReadExecutor readExecutor,
        ActorRef<WatchHub.Command> watchHub,
        ActorRef<Lessor.Command> lessor,
        ActorRef<StoreFlusher.Command> flusher,
        Duration flushInterval,
        Environment environment,
        MemberMetrics metrics,
        MemberListener listener,
        Runnable onInstalled) {}

package io.actd.actors.applier;

import io.actd.actors.api.MemberMetrics;
import io.actd.actors.lease.Lessor;
import io.actd.actors.watch.WatchHub;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.state.StateMachine;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Everything the applier works with.
 *
 * @param owner the {@code RaftNode}
 */
public record ApplierDependencies(
        StateMachine state,
        PendingResponses pending,
        ReadExecutor readExecutor,
        ActorRef<Applier.Report> owner,
        ActorRef<WatchHub.Command> watchHub,
        ActorRef<Lessor.Command> lessor,
        ActorRef<StoreFlusher.Command> flusher,
        Environment environment,
        MemberMetrics metrics) {}

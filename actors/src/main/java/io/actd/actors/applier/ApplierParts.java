package io.actd.actors.applier;

import io.actd.actors.api.MemberMetrics;
import io.actd.persistence.environment.Environment;
import io.actd.actors.lease.Lessor;
import io.actd.persistence.state.StateMachine;
import io.actd.actors.watch.WatchHub;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Everything the applier works with.
 *
 * @param owner the {@code RaftNode}
 */
public record ApplierParts(
        StateMachine state,
        PendingReplies pending,
        Readers readers,
        ActorRef<Applier.Progress> owner,
        ActorRef<WatchHub.Command> watchHub,
        ActorRef<Lessor.Command> lessor,
        ActorRef<StoreKeeper.Command> keeper,
        Environment environment,
        MemberMetrics metrics) {}

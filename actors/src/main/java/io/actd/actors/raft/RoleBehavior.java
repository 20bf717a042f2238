package io.actd.actors.raft;

import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.ChildFailed;
import org.apache.pekko.actor.typed.Signal;
import org.apache.pekko.actor.typed.javadsl.AbstractMatchingBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/** Base class of the {@link RaftNode}'s behaviors. Fails the node if its WAL writer or its applier fails. */
abstract class RoleBehavior extends AbstractMatchingBehavior<RaftNode.Command> {
    RoleBehavior(ActorContext<RaftNode.Command> context) {
        super(context);
    }

    @Override
    public final Behavior<RaftNode.Command> onSignal(Signal signal) {
        if (signal instanceof ChildFailed failed) {
            throw new IllegalStateException(failed.getRef().path().name() + " failed", failed.cause());
        }
        return Behaviors.unhandled();
    }
}

package io.actd.actors.raft;

import io.actd.actors.peer.PeerMessage;
import io.actd.raft.Effect;
import io.actd.raft.Message;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.Signal;
import org.apache.pekko.actor.typed.javadsl.AbstractMatchingBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;

/**
 * The behavior of the {@link RaftNode} in one role and one term. It owns what only that role needs, so leaving the role disposes of it. The
 * {@link RaftDriver} chooses the next behavior whenever the Raft core changes its role or its term.
 */
abstract sealed class RoleBehavior extends AbstractMatchingBehavior<RaftNode.Command>
        permits FollowerBehavior, CandidateBehavior, LeaderBehavior {
    final RaftDriver driver;

    RoleBehavior(ActorContext<RaftNode.Command> context, RaftDriver driver) {
        super(context);
        this.driver = driver;
    }

    @Override
    public final Behavior<RaftNode.Command> onMessage(RaftNode.Command command) {
        handle(command);
        return driver.next();
    }

    @Override
    public final Behavior<RaftNode.Command> onSignal(Signal signal) {
        return RaftNode.failWithChild(signal);
    }

    /** Handles a message, and passes whatever all roles have in common to {@link RaftDriver#on}. */
    abstract void handle(RaftNode.Command command);

    /** Executes an effect of the Raft core other than a message. */
    void execute(Effect effect) {
        driver.effects.execute(effect, driver.status());
    }

    /** Sends a message whose preconditions are durable. */
    void send(Message message) {
        driver.dependencies.peers().send(new PeerMessage.Raft(message));
    }

    /** Called when another behavior takes over. */
    void onExit() {}
}

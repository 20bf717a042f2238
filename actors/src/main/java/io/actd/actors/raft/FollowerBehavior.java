package io.actd.actors.raft;

import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;

/**
 * The behavior of a follower (§5.2). The Raft core forwards client requests to the leader; they are held while no
 * leader is known.
 */
final class FollowerBehavior extends RoleBehavior {
    private final RaftDriver driver;

    FollowerBehavior(ActorContext<RaftNode.Command> context, RaftDriver driver) {
        super(context);
        this.driver = driver;
    }

    @Override
    public Behavior<RaftNode.Command> onMessage(RaftNode.Command command) {
        switch (command) {
            case RaftNode.Propose propose -> onPropose(propose);
            case RaftNode.Read read -> driver.batcher().add(read);
            case RaftNode.Shared shared -> driver.on(shared);
        }
        return next();
    }

    private void onPropose(RaftNode.Propose propose) {
        if (driver.status().hasLeader()) driver.batcher().add(propose.command());
        else driver.batcher().hold(propose.command());
    }

    /** Returns the behavior for the Raft core's current role. */
    Behavior<RaftNode.Command> next() {
        return switch (driver.status().role()) {
            case FOLLOWER -> {
                driver.scheduleBatch();
                yield this;
            }
            case PRE_CANDIDATE, CANDIDATE -> new CandidateBehavior(getContext(), driver);
            case LEADER -> LeaderBehavior.becomeLeader(getContext(), driver);
        };
    }
}

package io.actd.actors.raft;

import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;

/**
 * The behavior during an election or a pre-vote (§5.2, thesis §9.6). Holds a bounded number of client requests
 * meanwhile.
 */
final class CandidateBehavior extends RoleBehavior {
    private final RaftDriver driver;

    CandidateBehavior(ActorContext<RaftNode.Command> context, RaftDriver driver) {
        super(context);
        this.driver = driver;
    }

    @Override
    public Behavior<RaftNode.Command> onMessage(RaftNode.Command command) {
        switch (command) {
            case RaftNode.Propose propose -> driver.batcher().hold(propose.command());
            case RaftNode.Read read -> driver.batcher().add(read);
            case RaftNode.Shared shared -> driver.on(shared);
        }
        return switch (driver.status().role()) {
            case PRE_CANDIDATE, CANDIDATE -> this;
            case FOLLOWER -> new FollowerBehavior(getContext(), driver).next();
            case LEADER -> LeaderBehavior.becomeLeader(getContext(), driver);
        };
    }
}

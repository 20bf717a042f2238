package io.actd.actors.raft;

import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;

/** The behavior of the leader (§5.3): accepts client requests and keeps the lessor promoted until it steps down. */
final class LeaderBehavior extends RoleBehavior {
    private final RaftDriver driver;

    private LeaderBehavior(ActorContext<RaftNode.Command> context, RaftDriver driver) {
        super(context);
        this.driver = driver;
    }

    static LeaderBehavior becomeLeader(ActorContext<RaftNode.Command> context, RaftDriver driver) {
        driver.startLeading();
        var leader = new LeaderBehavior(context, driver);
        driver.scheduleBatch();
        return leader;
    }

    @Override
    public Behavior<RaftNode.Command> onMessage(RaftNode.Command command) {
        switch (command) {
            case RaftNode.Propose propose -> driver.batcher().add(propose.command());
            case RaftNode.Read read -> driver.batcher().add(read);
            case RaftNode.Shared shared -> driver.on(shared);
        }
        return switch (driver.status().role()) {
            case LEADER -> {
                driver.scheduleBatch();
                yield this;
            }
            case FOLLOWER -> {
                driver.stopLeading();
                yield new FollowerBehavior(getContext(), driver).next();
            }
            case PRE_CANDIDATE, CANDIDATE -> {
                driver.stopLeading();
                yield new CandidateBehavior(getContext(), driver);
            }
        };
    }
}

package io.actd.actors.role;

import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;

/**
 * The behavior during an election or a pre-vote (§5.2, thesis §9.6). Holds a bounded number of client requests
 * meanwhile.
 */
final class CandidateBehavior extends RoleBehavior {
    private final EffectExecutor effects;

    CandidateBehavior(ActorContext<RaftNode.Command> context, EffectExecutor effects) {
        super(context);
        this.effects = effects;
    }

    @Override
    public Behavior<RaftNode.Command> onMessage(RaftNode.Command command) {
        switch (command) {
            case RaftNode.Propose propose -> effects.batcher().hold(propose.command());
            case RaftNode.Read read -> effects.batcher().add(read);
            case RaftNode.Shared shared -> effects.on(shared);
        }
        return switch (effects.status().role()) {
            case PRE_CANDIDATE, CANDIDATE -> this;
            case FOLLOWER -> new FollowerBehavior(getContext(), effects).next();
            case LEADER -> LeaderBehavior.becomeLeader(getContext(), effects);
        };
    }
}

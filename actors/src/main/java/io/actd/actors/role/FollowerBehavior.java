package io.actd.actors.role;

import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;

/**
 * The behavior of a follower (§5.2). The Raft core forwards client requests to the leader; they are held while no
 * leader is known.
 */
final class FollowerBehavior extends RoleBehavior {
    private final EffectExecutor effects;

    FollowerBehavior(ActorContext<RaftNode.Command> context, EffectExecutor effects) {
        super(context);
        this.effects = effects;
    }

    @Override
    public Behavior<RaftNode.Command> onMessage(RaftNode.Command command) {
        switch (command) {
            case RaftNode.Propose propose -> onPropose(propose);
            case RaftNode.Read read -> effects.batcher().add(read);
            case RaftNode.Shared shared -> effects.on(shared);
        }
        return next();
    }

    private void onPropose(RaftNode.Propose propose) {
        if (effects.status().hasLeader()) effects.batcher().add(propose.command());
        else effects.batcher().hold(propose.command());
    }

    /** Returns the behavior for the Raft core's current role. */
    Behavior<RaftNode.Command> next() {
        return switch (effects.status().role()) {
            case FOLLOWER -> {
                effects.gather();
                yield this;
            }
            case PRE_CANDIDATE, CANDIDATE -> new CandidateBehavior(getContext(), effects);
            case LEADER -> LeaderBehavior.becomeLeader(getContext(), effects);
        };
    }
}

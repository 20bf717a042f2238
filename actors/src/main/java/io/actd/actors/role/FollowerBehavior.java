package io.actd.actors.role;

import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;

/**
 * Follows a leader (§5.2). The rules pass clients' requests on to it; while no leader is known, this member holds them.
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

    /** The behaviour for the role the rules are in now. */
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

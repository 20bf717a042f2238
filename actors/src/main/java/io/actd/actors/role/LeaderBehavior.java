package io.actd.actors.role;

import io.actd.actors.lease.Lessor;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;

/** The behavior of the leader (§5.3): accepts client requests and keeps the lessor promoted until it steps down. */
final class LeaderBehavior extends RoleBehavior {
    private final EffectExecutor effects;

    private LeaderBehavior(ActorContext<RaftNode.Command> context, EffectExecutor effects) {
        super(context);
        this.effects = effects;
    }

    static LeaderBehavior becomeLeader(ActorContext<RaftNode.Command> context, EffectExecutor effects) {
        var status = effects.status();
        effects.dependencies().lessor().tell(new Lessor.Promoted(status.term()));
        var leader = new LeaderBehavior(context, effects);
        effects.gather();
        return leader;
    }

    @Override
    public Behavior<RaftNode.Command> onMessage(RaftNode.Command command) {
        switch (command) {
            case RaftNode.Propose propose -> effects.batcher().add(propose.command());
            case RaftNode.Read read -> effects.batcher().add(read);
            case RaftNode.Shared shared -> effects.on(shared);
        }
        return switch (effects.status().role()) {
            case LEADER -> {
                effects.gather();
                yield this;
            }
            case FOLLOWER -> {
                stepDown();
                yield new FollowerBehavior(getContext(), effects).next();
            }
            case PRE_CANDIDATE, CANDIDATE -> {
                stepDown();
                yield new CandidateBehavior(getContext(), effects);
            }
        };
    }

    private void stepDown() {
        effects.stopLeading();
        effects.dependencies().lessor().tell(Lessor.Demoted.INSTANCE);
    }
}

package io.actd.actors.raft;

import org.apache.pekko.actor.typed.javadsl.ActorContext;

/** The behavior during an election (§5.2). Holds a bounded number of client requests meanwhile. */
final class CandidateBehavior extends RoleBehavior {
    CandidateBehavior(ActorContext<RaftNode.Command> context, RaftDriver driver) {
        super(context, driver);
    }

    @Override
    void handle(RaftNode.Command command) {
        switch (command) {
            case RaftNode.Propose(var proposal) -> driver.batcher().hold(proposal);
            case RaftNode.Tick tick -> driver.tick();
            case RaftNode.Shared common -> shared.handle(common);
            case RaftNode.ProposalUnsent ofEarlierTerm -> {}
            case RaftNode.ForLeader late -> {}
        }
    }
}

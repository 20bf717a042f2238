package io.actd.actors.raft;

import io.actd.actors.applier.Applier;
import io.actd.raft.Message;
import org.apache.pekko.actor.typed.javadsl.ActorContext;

/**
 * The behavior of a follower (§5.2). The Raft core forwards client requests to the leader, and this behavior resends
 * the proposals that are lost on the way. Requests are held while no leader is known.
 *
 * <p>A pre-vote (thesis §9.6) belongs to this behavior too. It does not end the term, so the leader may still append
 * those proposals.
 */
final class FollowerBehavior extends RoleBehavior {
    private final ForwardedProposals forwarded;

    FollowerBehavior(ActorContext<RaftNode.Command> context, RaftDriver driver) {
        super(context, driver);
        this.forwarded =
                new ForwardedProposals(dependencies.memberId(), dependencies.pending(), dependencies.peers()::send);
    }

    @Override
    void handle(RaftNode.Command command) {
        switch (command) {
            case RaftNode.Propose(var proposal)
            when driver.status().hasLeader() -> driver.batcher().add(proposal);
            case RaftNode.Propose(var proposal) -> driver.batcher().hold(proposal);
            case RaftNode.ProposalUnsent(var proposal) -> onUnsent(proposal);
            case RaftNode.ProposalsRejected rejected
            when rejected.rejection().getResend() -> forwarded.resendAll(driver.nanoTime());
            case RaftNode.FromApplier report -> onApplierReport(report);
            case RaftNode.Tick tick -> onTick();
            case RaftNode.Shared common -> shared.handle(common);
            case RaftNode.ForLeader late -> {}
        }
    }

    /**
     * Requeues the commands of a proposal of this term that could not be sent to the leader. A proposal of an earlier
     * term is repeated once an entry of this term is applied.
     */
    private void onUnsent(Message.ForwardedProposal proposal) {
        if (proposal.term() == driver.status().term()) {
            forwarded.reclaim(proposal).forEach(driver.batcher()::defer);
        }
    }

    private void onApplierReport(RaftNode.FromApplier message) {
        if (message.report() instanceof Applier.ResponsesMayBeLost) forwarded.resendAll(driver.nanoTime());
        shared.handle(message);
    }

    private void onTick() {
        if (driver.tick()) forwarded.tick(driver.status(), driver.nanoTime(), dependencies.peers()::mayHaveLost);
    }

    @Override
    void send(Message message) {
        if (!(message instanceof Message.ForwardedProposal batch)) {
            super.send(message);
            return;
        }
        for (var part : ForwardedProposals.split(batch)) {
            forwarded.onSent(part, driver.nanoTime());
            super.send(part);
        }
    }
}

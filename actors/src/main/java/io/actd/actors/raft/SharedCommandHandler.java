package io.actd.actors.raft;

import com.google.common.collect.Sets;
import io.actd.actors.api.MemberEvent;
import io.actd.actors.applier.Applier;
import io.actd.actors.wal.WalWriter;
import io.actd.protocol.EtcdError;
import io.actd.raft.Entry;
import io.actd.raft.Event;
import io.actd.raft.Message;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Handles the {@link RaftNode}'s messages that mean the same in every role. Like a {@link RoleBehavior}, it turns them
 * into events for the {@link RaftDriver}. It has no state.
 */
final class SharedCommandHandler {
    private final RaftDriver driver;

    SharedCommandHandler(RaftDriver driver) {
        this.driver = driver;
    }

    void handle(RaftNode.Shared command) {
        switch (command) {
            case RaftNode.Receive receive -> onReceive(receive.message());
            case RaftNode.Read read -> driver.requests.reads.add(read);
            case RaftNode.ProposalsRejected rejected -> driver.requests.onRejectedByLeader(rejected);
            case RaftNode.PeerUnreachable unreachable -> driver.feed(new Event.PeerUnreachable(unreachable.peer()));
            case RaftNode.PeerDown(var down) -> onPeerDown(down);
            case RaftNode.PeerLeft left -> driver.requests.onTransferEnded(left.peer(), false);
            case RaftNode.SubmitBatch submit -> driver.submitBatch();
            case RaftNode.ProposeInTerm propose -> onProposeInTerm(propose);
            case RaftNode.ChangeMembers change -> driver.onChangeMembers(change);
            case RaftNode.TransferLeadership transfer -> driver.onTransferLeadership(transfer);
            case RaftNode.FindMembersWithEntry find -> find.replyTo().tell(membersWithEntry(find.index()));
            case RaftNode.FromWalWriter(WalWriter.Persisted persisted) -> driver.onPersisted(persisted.batchId());
            case RaftNode.FromWalWriter(WalWriter.Recovered again) ->
                throw new IllegalStateException("WAL was recovered twice");
            case RaftNode.FromApplier(Applier.AppliedTo applied) -> driver.onApplied(applied);
            case RaftNode.FromApplier(Applier.TermStarted started) -> driver.requests.onTermStarted(started.term());
            case RaftNode.FromApplier(Applier.StoreDurable durable) -> driver.onStoreDurable(durable.snapshot());
            case RaftNode.FromApplier(Applier.AwaitPersisted(long index)) -> driver.awaitPersisted(index);
            case RaftNode.FromApplier(Applier.ResponsesMayBeLost(var ids)) -> driver.requests.onResponsesMayBeLost(ids);
            case RaftNode.FromApplier(Applier.IndexReleased released) -> driver.installer.open();
            case RaftNode.FromApplier(Applier.StoreLost(long index)) -> driver.feed(new Event.StoreLost(index));
            case RaftNode.FromApplier(Applier.StoreRecovered recovered) -> onStoreRecovered();
            case RaftNode.FromReceiver from -> driver.feed(driver.installer.onOpenResponse(from.response()));
            case RaftNode.ToApplier(var message) -> driver.applier.tell(message);
        }
    }

    private void onReceive(Message message) {
        if (message instanceof Message.TimeoutNow) onCampaign(message.term() + 1, true);
        if (message instanceof Message.RequestVote vote && !vote.preVote()) {
            onCampaign(vote.term(), vote.leadershipTransfer());
        }
        driver.feed(new Event.Receive(message));
    }

    private void onPeerDown(Event.PeerDown down) {
        if (down.peer() != driver.status().leader()) return;
        driver.dependencies.listener().onEvent(new MemberEvent.LeaderDown());
        driver.feed(down);
    }

    private void onCampaign(long term, boolean isTransfer) {
        driver.dependencies.listener().onEvent(new MemberEvent.ElectionStarted(term, isTransfer));
    }

    private void onProposeInTerm(RaftNode.ProposeInTerm propose) {
        if (driver.status().isLeader() && driver.status().term() == propose.term()) {
            driver.feed(new Event.Propose(Entry.Type.NORMAL, List.of(propose.command())));
        } else {
            driver.batcher().reject(propose.command(), EtcdError.LEADER_CHANGED);
        }
    }

    private Set<Long> membersWithEntry(long index) {
        var membership = driver.raft().membership();
        return Sets.union(membership.voters(), membership.learners()).stream()
                .filter(member -> driver.raft().matchIndex(member).orElse(-1) >= index)
                .collect(Collectors.toUnmodifiableSet());
    }

    private void onStoreRecovered() {
        if (driver.raft().isStoreLost()) driver.feed(new Event.StoreRecovered());
    }
}

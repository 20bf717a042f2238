package io.actd.actors.raft;

import io.actd.actors.api.MemberEvent;
import io.actd.actors.api.ReadTask;
import io.actd.actors.applier.Applier;
import io.actd.actors.lease.Lessor;
import io.actd.actors.peer.PeerMessage;
import io.actd.actors.snapshot.SnapshotSender;
import io.actd.actors.snapshot.SnapshotSenders;
import io.actd.protocol.Feature;
import io.actd.protocol.peer.PeerProto.Envelope;
import io.actd.raft.Effect;
import io.actd.raft.Entry;
import io.actd.raft.Event;
import io.actd.raft.Message;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.apache.pekko.actor.typed.javadsl.ActorContext;

/**
 * The behavior of the leader (§5.3). It accepts the proposals of its clients and of the followers, sends snapshots, and
 * keeps the lessor promoted until it steps down.
 */
final class LeaderBehavior extends RoleBehavior {
    private final ProposalDeduplicator deduplicator = new ProposalDeduplicator();
    private final UnappliedLeaseChanges leaseChanges = new UnappliedLeaseChanges();

    private final SnapshotSenders<RaftNode.Command> senders;
    private final HeartbeatMonitor heartbeats;
    private final MessageCoalescer coalescer;

    /** The followers that must be asked to resend their proposals. */
    private final Set<Long> ignoredFollowers = new TreeSet<>();

    LeaderBehavior(ActorContext<RaftNode.Command> context, RaftDriver driver) {
        super(context, driver);
        var config = dependencies.config();
        var clock = dependencies.environment().clock();
        var self = context.getSelf();
        this.senders =
                new SnapshotSenders<>(context, dependencies.snapshots(), driver.transferIds, RaftNode.FromSender::new);
        this.heartbeats =
                new HeartbeatMonitor(dependencies.metrics(), clock, config.heartbeat(), config.electionTimeout());
        Runnable onDue = () -> self.tell(new RaftNode.DelayedMessagesDue());
        this.coalescer = new MessageCoalescer(clock, driver.raft()::membership, this::sendNow, () -> dependencies
                .peers()
                .schedule(clock, MessageCoalescer.DELAY, onDue));
        dependencies.applier().lessor().tell(new Lessor.Promoted(driver.status().term()));
    }

    @Override
    void handle(RaftNode.Command command) {
        switch (command) {
            case RaftNode.Propose(var proposal) -> driver.batcher().add(proposal);
            case RaftNode.Receive(Message.ForwardedProposal proposal) -> onForwarded(proposal, 0, false);
            case RaftNode.ProposalResent(var proposal, long batchId) -> onForwarded(proposal, batchId, true);
            case RaftNode.Receive(Message.HeartbeatResponse response) -> onHeartbeatResponse(response);
            case RaftNode.Receive(Message.AppendEntriesResponse response) -> onAppendResponse(response);
            case RaftNode.Read read -> onRead(read);
            case RaftNode.FromApplier(Applier.AppliedTo applied) -> onApplied(applied);
            case RaftNode.SnapshotAcknowledged(long peer, var ack) -> senders.onAck(peer, ack);
            case RaftNode.FromSender(var finished) -> onSnapshotSent(finished);
            case RaftNode.SuccessorsRanked(var voters) -> driver.feed(new Event.SuccessorsRanked(voters));
            case RaftNode.FromWalReader read -> driver.feed(read.read());
            case RaftNode.DelayedMessagesDue due -> coalescer.sendDue();
            case RaftNode.Tick tick -> driver.tick();
            case RaftNode.Shared common -> shared.handle(common);
            case RaftNode.ProposalUnsent ofEarlierTerm -> {}
        }
        if (!ignoredFollowers.isEmpty() && driver.status().isLeader()) requestResends();
    }

    /**
     * Appends a follower's proposals, or ignores them if they would have to wait. They wait at the follower instead,
     * because only it knows whether their callers give up meanwhile.
     */
    private void onForwarded(Message.ForwardedProposal proposal, long batchId, boolean resent) {
        if (mustWait(proposal.from())
                && proposal.type() == Entry.Type.NORMAL
                && dependencies.state().members().allows(Feature.REQUESTED_RESEND)) {
            ignoredFollowers.add(proposal.from());
            if (!resent) deduplicator.onIgnored(proposal);
        } else if (deduplicator.accept(proposal, batchId, resent)) {
            driver.feed(new Event.Receive(proposal));
            coalescer.onAwaited(proposal.from(), driver.raft().lastEntry().index());
        }
    }

    /**
     * A follower responds to its client when it applies the entry, and it never applies one that a snapshot contains.
     */
    private boolean mustWait(long follower) {
        return driver.raft().isHandingOver() || driver.raft().mayNeedSnapshot(follower);
    }

    private void requestResends() {
        ignoredFollowers.removeIf(follower -> {
            if (mustWait(follower)) return false;
            var request = Envelope.newBuilder().setTerm(driver.status().term());
            request.getProposalsRejectedBuilder().setResend(true);
            dependencies.peers().send(new PeerMessage.Protobuf(dependencies.memberId(), follower, request));
            return true;
        });
    }

    private void onHeartbeatResponse(Message.HeartbeatResponse response) {
        heartbeats.onResponse(response);
        dependencies.connections().recordHeartbeatResponse(response.from());
        if (response.term() == driver.status().term()) {
            coalescer.onHeartbeatResponse(response.from(), response.readRound());
        }
        driver.feed(new Event.Receive(response));
    }

    private void onAppendResponse(Message.AppendEntriesResponse response) {
        if (!response.rejected() && response.term() == driver.status().term()) {
            coalescer.onAcknowledged(response.from(), response.matchIndex());
        }
        driver.feed(new Event.Receive(response));
    }

    /** Adds a read to the next batch, unless the follower that has forwarded it confirms the leadership (ADR 7). */
    private void onRead(RaftNode.Read read) {
        var origin = read.task().origin();
        var index = driver.raft().confirmedReadIndex(origin.peer(), origin.term());
        if (index.isEmpty()) driver.requests.reads.add(read);
        else execute(new Effect.ReadReady(driver.requests.reads.addAlone(read), index.getAsLong()));
    }

    private void onApplied(Applier.AppliedTo applied) {
        senders.onApplied(applied.index());
        if (applied.membership() != null) coalescer.flush(); // while a removed member is still reachable
        driver.onApplied(applied);
    }

    private void onSnapshotSent(SnapshotSender.Finished finished) {
        if (!senders.onFinished(finished)) return;
        boolean corrupt = driver.raft().hasLostStore(finished.peer());
        dependencies.listener().onEvent(new MemberEvent.SnapshotSent(finished.peer(), finished.delivered(), corrupt));
        driver.feed(new Event.SnapshotSent(finished.peer(), finished.metadata(), finished.delivered()));
    }

    @Override
    void execute(Effect effect) {
        if (effect instanceof Effect.Persist persist) onAppended(persist.entries());
        if (effect instanceof Effect.ReadReady ready) {
            var unaffected = driver.requests.reads.takeMatching(ready.readId(), this::readsUnchangedLeases);
            dependencies.applier().readExecutor().runAll(unaffected);
        }
        if (effect instanceof Effect.SendSnapshot send) senders.start(send.peer());
        else super.execute(effect);
    }

    private void onAppended(List<Entry> entries) {
        leaseChanges.onAppended(entries, dependencies.state().appliedIndex());
        if (!entries.isEmpty()) senders.onAppended(entries.getFirst().index());
    }

    /**
     * Returns whether a read depends only on leases that no unapplied entry changes. Once a leader has applied an entry
     * of its term, it has appended all unapplied entries itself.
     */
    private boolean readsUnchangedLeases(ReadTask task) {
        var state = dependencies.state();
        var leaseIds = task.leaseIds();
        return leaseIds != null
                && state.appliedTerm() == driver.status().term()
                && leaseIds.stream().noneMatch(id -> leaseChanges.contains(id, state.appliedIndex()));
    }

    @Override
    void send(Message message) {
        coalescer.send(message);
    }

    private void sendNow(Message message) {
        if (message instanceof Message.Heartbeat heartbeat) heartbeats.onSent(heartbeat);
        super.send(message);
    }

    @Override
    void onExit() {
        senders.stopAll();
        dependencies.applier().lessor().tell(new Lessor.Demoted());
    }

    @Override
    boolean isTimingEntry() {
        return senders.isTimingEntry();
    }
}

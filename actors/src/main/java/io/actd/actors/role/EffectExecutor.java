package io.actd.actors.role;

import io.actd.actors.api.RaftStatus;
import io.actd.actors.applier.Applier;
import io.actd.actors.peer.PeerMessage;
import io.actd.actors.snapshot.SnapshotReceiver;
import io.actd.actors.snapshot.SnapshotSender;
import io.actd.actors.snapshot.SnapshotSenders;
import io.actd.actors.wal.WalReader;
import io.actd.actors.wal.WalWriter;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.persistence.environment.MemoryBudgets.Budget;
import io.actd.persistence.state.Command;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Feature;
import io.actd.protocol.Outcome;
import io.actd.raft.Effect;
import io.actd.raft.Entry;
import io.actd.raft.Event;
import io.actd.raft.Message;
import io.actd.raft.Payload;
import io.actd.raft.Raft;
import io.actd.raft.RecoveredState;
import io.actd.raft.SnapshotMetadata;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import org.apache.pekko.actor.typed.ActorRef;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Carries out the effects that the rules ask for, in their order.
 *
 * <p>Owned by one {@link RaftNode}, which keeps it across its roles.
 */
final class EffectExecutor {
    private static final long MARK_BYTES = 4 << 20;

    private final ActorRef<RaftNode.Command> self;
    private final RaftNodeDependencies dependencies;
    private final ActorRef<Applier.Command> applier;
    private final RequestBatcher batcher;
    private final ForwardedProposals passedOn;
    private final ProposalDeduplicator takenOnce = new ProposalDeduplicator();
    private final ConfChangeQueue changes;
    private final LeaderTransfers transfers;
    private final WalQueue log;
    private final ActorRef<Event.LogRead> logRead;
    private final MemoryBudgets.Share logInMemory;
    private final ReadQueue reads = new ReadQueue();
    private final SnapshotSenders<RaftNode.Command> senders;
    private final SnapshotInstaller installations;
    private final RequestDeadlines deadlines;
    private final LivenessAnnouncer presence;
    private final HeartbeatMonitor heartbeats;
    private final CommitNotifier news;
    private final InitialTickAdvance initialTickAdvance;
    private final TickCoalescer pace;
    private final Logger logger;
    private @Nullable Raft raft;
    private RaftStatus status = RaftStatus.STARTING;
    private long lastMark;

    /** Large entries make many marks a second, so not every mark is logged. */
    private long lastLoggedMark;

    EffectExecutor(
            ActorRef<RaftNode.Command> self,
            RaftNodeDependencies dependencies,
            ActorRef<WalWriter.Append> walWriter,
            ActorRef<Applier.Command> applier,
            SnapshotSenders<RaftNode.Command> senders,
            ActorRef<SnapshotReceiver.OpenResponse> received,
            ActorRef<Event.LogRead> logRead,
            Logger logger) {
        this.self = self;
        this.dependencies = dependencies;
        this.applier = applier;
        this.batcher = new RequestBatcher(dependencies.pending(), dependencies.metrics());
        this.passedOn = new ForwardedProposals(dependencies.raft().self(), dependencies.pending(), this::sayAgain);
        this.changes =
                new ConfChangeQueue(dependencies.pending(), dependencies.raft().self());
        this.transfers = new LeaderTransfers(dependencies.pending());
        this.log = new WalQueue(walWriter);
        this.logRead = logRead;
        this.logInMemory = dependencies.environment().memory().of(Budget.LOG);
        this.senders = senders;
        this.installations =
                new SnapshotInstaller(dependencies.receiver(), received, applier, log, dependencies.metrics());
        this.deadlines = new RequestDeadlines(dependencies, batcher, changes, reads);
        this.presence = LivenessAnnouncer.of(dependencies);
        this.initialTickAdvance = InitialTickAdvance.of(dependencies, logger);
        this.pace = new TickCoalescer(dependencies.environment().clock(), dependencies.tick());
        this.logger = logger;
        this.heartbeats = new HeartbeatMonitor(
                dependencies.metrics(),
                dependencies.environment().clock(),
                logger,
                dependencies.tick().multipliedBy(dependencies.raft().heartbeatTicks()),
                dependencies.tick().multipliedBy(dependencies.raft().electionTicks()));
        this.news = new CommitNotifier(
                dependencies.environment().clock(),
                message -> dependencies.peers().send(new PeerMessage.Raft(message)),
                () -> self.tell(RaftNode.CommitNotificationDue.INSTANCE));
    }

    RequestBatcher batcher() {
        return batcher;
    }

    RaftStatus status() {
        return status;
    }

    private Raft raft() {
        return Objects.requireNonNull(raft, "the log is not recovered yet");
    }

    /** Builds the rules from the log and the applied state, and applies what was committed but not applied. */
    void start(WalWriter.Recovered log) {
        var state = dependencies.state();
        lastMark = log.snapshot().index();
        var recovered = new RecoveredState(
                log.hardState(), log.snapshot(), log.entries(), state.membership(), state.appliedIndex());
        raft = new Raft(
                dependencies.raft(), recovered, dependencies.environment().random());
        this.log.onRecovered(log.hardState(), raft.logBytes());
        dependencies.onMembershipChange().run();
        feed(new Event.Tick());
        campaignIfAlone();
    }

    /** A member that is its own majority need not wait for an election timeout (spec OP-31). */
    private void campaignIfAlone() {
        var voters = raft().membership().voters();
        if (voters.size() == 1 && voters.contains(dependencies.raft().self()) && raft().leader() == 0) {
            feed(new Event.Campaign());
        }
    }

    /** Handles the commands that are the same in every role. */
    void on(RaftNode.Shared command) {
        switch (command) {
            case RaftNode.Receive receive -> onReceive(receive.message());
            case RaftNode.ProposeInTerm own -> onProposeInTerm(own);
            case RaftNode.FromWalWriter(WalWriter.Persisted persisted) -> onPersisted(persisted.batchId());
            case RaftNode.FromWalWriter(WalWriter.Recovered again) ->
                throw new IllegalStateException("the log was recovered twice");
            case RaftNode.FromWalReader(Event.LogRead read) -> feed(read);
            case RaftNode.FromSender(SnapshotSender.Finished ended) -> onSnapshotEnded(ended);
            case RaftNode.FromReceiver(SnapshotReceiver.OpenResponse answer) -> onReceived(answer);
            case RaftNode.SnapshotAcknowledged acknowledged -> senders.onAck(acknowledged.ack());
            case RaftNode.SendSnapshot send -> {
                if (status.isLeader() && !dependencies.state().isCorrupt()) senders.startIfIdle(send.peer());
            }
            case RaftNode.ReplaceStore replace -> applier.tell(new Applier.Replace(replace.snapshot()));
            case RaftNode.FromApplier(Applier.AppliedTo applied) -> onApplied(applied);
            case RaftNode.FromApplier(Applier.TermStarted begun) -> onTermBegun(begun.term());
            case RaftNode.FromApplier(Applier.StoreDurable durable) -> onStoreDurable(durable.snapshot());
            case RaftNode.SubmitBatch gathered -> feedGathered();
            case RaftNode.CommitNotificationDue due -> news.sendDue();
            case RaftNode.Tick tick -> onTick();
            case RaftNode.PeerUnreachable lost -> feed(new Event.PeerUnreachable(lost.peer()));
            case RaftNode.ProposalsRejected(PeerMessage.ProposalsRejected by) -> onRefused(by);
            case RaftNode.ProposalUnsent(Message.ForwardedProposal proposal) ->
                passedOn.reclaim(proposal).forEach(batcher::defer);
            case RaftNode.ProposalResent(Message.ForwardedProposal proposal) -> {
                if (status.isLeader() && takenOnce.accept(proposal, true)) take(proposal);
            }
            case RaftNode.PeerLeft left -> transfers.complete(left.peer(), false);
            case RaftNode.ChangeMembers change -> onChange(change);
            case RaftNode.TransferLeadership transfer -> onTransfer(transfer);
        }
    }

    private void onReceive(Message message) {
        if (message instanceof Message.HeartbeatResponse response) heartbeats.onResponse(response);
        if (!(message instanceof Message.ForwardedProposal proposal)) feed(new Event.Receive(message));
        else if (!status.isLeader() || takenOnce.accept(proposal, false)) take(proposal);
    }

    private void take(Message.ForwardedProposal proposal) {
        feed(new Event.Receive(proposal));
        if (status.isLeader())
            news.onProposalForwarded(proposal.from(), raft().lastEntry().index());
    }

    private void feed(Event event) {
        var effects = raft().on(event).effects();
        publishStatus(); // first: this member must know its new status before others do
        effects.forEach(this::carryOut);
        log.writeNext();
    }

    private void carryOut(Effect effect) {
        switch (effect) {
            case Effect.Persist persist -> log.add(persist);
            case Effect.Send send -> send(send.message());
            case Effect.Commit commit -> {
                dependencies.metrics().committed(commit.entries().getLast().index());
                applier.tell(new Applier.Apply(commit.entries()));
            }
            case Effect.ReadReady ready -> release(ready);
            // Asked again if the leader stays. Otherwise refused once the next leader is known (spec RG-3).
            case Effect.ReadDropped dropped ->
                reads.takeDropped(dropped.readId()).forEach(batcher::retry);
            case Effect.ProposalDropped dropped -> onProposalDropped(dropped);
            // The client is answered by request id when the proposal is applied, no matter which member leads then.
            case Effect.Appended appended -> {}
            // The behaviours read the new role from the status, which is published already.
            case Effect.RoleChanged changed -> {}
            case Effect.DiskStalled heldUp -> logHeldUp(heldUp);
            case Effect.TransferEnded ended -> transfers.complete(ended.to(), ended.completed());
            case Effect.ReadLog wanted -> dependencies.walReader().tell(new WalReader.Read(wanted, logRead));
            case Effect.SendSnapshot send -> senders.start(send.peer());
            case Effect.InstallSnapshot install -> installations.install(install.snapshot());
        }
    }

    private void send(Message message) {
        if (message instanceof Message.Heartbeat heartbeat) heartbeats.onSent(heartbeat);
        if (message instanceof Message.ForwardedProposal proposal) passedOn.onSent(proposal, nanoTime());
        news.send(message);
    }

    private void sayAgain(PeerMessage.RepeatedProposal proposal) {
        if (dependencies.state().members().allows(Feature.PROPOSALS_REPEATED))
            dependencies.peers().send(proposal);
    }

    private void release(Effect.ReadReady ready) {
        var tasks = reads.takeReady(ready.readId());
        if (tasks.isEmpty()) return;
        if (dependencies.state().appliedIndex() >= ready.readIndex())
            dependencies.readExecutor().runAll(tasks);
        else applier.tell(new Applier.ReadAt(ready.readIndex(), tasks));
    }

    private void onProposalDropped(Effect.ProposalDropped dropped) {
        long self = dependencies.raft().self();
        if (dropped.from() != self && dropped.reason() == Effect.DropReason.LOG_FULL) {
            var ids = dropped.payloads().stream().map(Command::requestIdOf).toList();
            dependencies
                    .peers()
                    .send(new PeerMessage.ProposalsRejected(self, dropped.from(), raft().currentTerm(), ids));
            return;
        }
        for (Payload payload : dropped.payloads()) {
            if (payload instanceof Command command) onDropped(command, dropped.reason());
            else if (payload instanceof ConfChangeProposal own) onDropped(own, dropped.reason());
            else if (dropped.reason() == Effect.DropReason.CONF_CHANGE_PENDING) onPassedOn(payload);
        }
    }

    private void onRefused(PeerMessage.ProposalsRejected by) {
        for (long requestId : by.requestIds()) {
            if (!dependencies.pending().isProposedIn(by.term(), requestId))
                continue; // it is on its way to a later leader
            dependencies.metrics().proposalFailed();
            dependencies.pending().complete(requestId, Outcome.failure(EtcdError.TOO_MANY_REQUESTS));
        }
    }

    private void onDropped(Command command, Effect.DropReason reason) {
        switch (reason) {
            case NO_LEADER -> batcher.hold(command);
            case LOG_FULL -> batcher.reject(command, EtcdError.TOO_MANY_REQUESTS);
            case CONF_CHANGE_PENDING, NOT_A_MEMBER -> batcher.reject(command, EtcdError.PROPOSAL_DROPPED);
        }
    }

    private void onDropped(ConfChangeProposal change, Effect.DropReason reason) {
        switch (reason) {
            case NO_LEADER, CONF_CHANGE_PENDING -> changes.putBack(change); // spec M-6
            case LOG_FULL -> reject(change, EtcdError.TOO_MANY_REQUESTS);
            case NOT_A_MEMBER -> reject(change, EtcdError.PROPOSAL_DROPPED);
        }
    }

    private void reject(ConfChangeProposal change, EtcdError error) {
        changes.reject(change, error);
        if (change.requestId() != 0) dependencies.metrics().proposalFailed();
    }

    /**
     * A change passed on by another member came while an earlier change is not applied yet. It waits like a change of
     * this member.
     */
    private void onPassedOn(Payload change) {
        changes.add(ConfChangeProposal.forwarded(change, nanoTime()));
    }

    private long nanoTime() {
        return dependencies.environment().clock().nanoTime();
    }

    // ---- clients' work

    /** Has the gathered requests handed to the rules as one batch, once the messages now in the mailbox are handled. */
    void gather() {
        if (status.hasLeader() && batcher.scheduleBatch()) self.tell(RaftNode.SubmitBatch.INSTANCE);
    }

    private void feedGathered() {
        batcher.onBatchStarted();
        if (!status.hasLeader()) return;
        List<Payload> proposals = batcher.takeProposals(status.term());
        if (!proposals.isEmpty()) feed(new Event.Propose(Entry.Type.NORMAL, proposals));
        long term = status.term();
        List<RaftNode.Read> asked = batcher.takeReads(term);
        if (!asked.isEmpty()) feed(new Event.ReadIndex(reads.register(asked, term)));
    }

    private void onProposeInTerm(RaftNode.ProposeInTerm own) {
        if (status.isLeader() && status.term() == own.term()) {
            feed(new Event.Propose(Entry.Type.NORMAL, List.of(own.command())));
        } else {
            batcher.reject(own.command(), EtcdError.LEADER_CHANGED);
        }
    }

    private void onChange(RaftNode.ChangeMembers change) {
        hold(change);
        proposeNextChange();
    }

    void hold(RaftNode.ChangeMembers change) {
        changes.add(ConfChangeProposal.local(change, nanoTime()));
    }

    private void proposeNextChange() {
        if (!status.hasLeader()) return;
        var next = changes.next(raft());
        if (next != null) feed(new Event.Propose(Entry.Type.CONF_CHANGE, List.of(next)));
    }

    void onTransfer(RaftNode.TransferLeadership request) {
        if (!status.isLeader()) {
            transfers.reject(request, EtcdError.NOT_LEADER);
        } else if (!raft().membership().isVoter(request.to())) {
            transfers.reject(request, EtcdError.BAD_TRANSFEREE);
        } else {
            transfers.add(request);
            feed(new Event.TransferLeadership(request.to()));
        }
    }

    // ---- what the parts tell

    private void onPersisted(long ticket) {
        var done = log.onPersisted(ticket);
        done.thenSend().forEach(this::send);
        if (done.saved() != null
                && done.saved().index() - lastLoggedMark >= dependencies.snapshotCount()) { // spec OP-89
            lastLoggedMark = done.saved().index();
            logger.atInfo().addKeyValue("snapshot-index", done.saved().index()).log("saved snapshot to disk");
        }
        if (done.restart() != null) {
            lastMark = done.restart().index();
            feed(installations.onPersisted(done.restart()));
        }
        if (!done.lastIds().isEmpty())
            dependencies.metrics().persisted(done.lastIds().getLast().index());
        for (var last : done.lastIds()) feed(new Event.Persisted(last));
    }

    private void onSnapshotEnded(SnapshotSender.Finished ended) {
        if (senders.onFinished(ended)) feed(new Event.SnapshotSent(ended.peer(), ended.metadata(), ended.delivered()));
    }

    private void onReceived(SnapshotReceiver.OpenResponse answer) {
        var told = installations.onOpenResponse(answer);
        if (told != null) feed(told);
    }

    /** This member leads no longer: stops sending stores, heartbeats and commit indices to its peers. */
    void stopLeading() {
        senders.stopAll();
        heartbeats.stop();
        news.stop();
    }

    private void onApplied(Applier.AppliedTo applied) {
        feed(new Event.Applied(applied.index()));
        if (applied.membership() != null) {
            news.flush(); // while a removed member can still be reached
            feed(new Event.MembershipApplied(applied.index(), applied.membership()));
            dependencies.onMembershipChange().run();
            campaignIfAlone();
            proposeNextChange();
        }
    }

    /** Proposes anew what leaders of earlier terms did not take (§8). From now on it is certain that they did not. */
    private void onTermBegun(long term) {
        dependencies.pending().takeLostBefore(term).forEach(batcher::add);
    }

    /**
     * The store is durable up to the mark: drops older entries from memory, and now and then writes a mark to the log.
     */
    private void onStoreDurable(SnapshotMetadata snapshot) {
        feed(new Event.Compact(snapshot, dependencies.catchupEntries(), logInMemory.limitBytes()));
        // Also after so many bytes: a start reads all entries behind the last mark and keeps them in memory.
        boolean due = snapshot.index() - lastMark >= dependencies.snapshotCount()
                || log.bytesSinceSnapshot() >= Math.min(MARK_BYTES, logInMemory.limitBytes());
        if (due && snapshot.index() > lastMark) {
            lastMark = snapshot.index();
            log.add(snapshot, Math.min(snapshot.index() - dependencies.catchupEntries(), raft().retainAfterIndex()));
            log.writeNext();
        }
    }

    private void onTick() {
        if (!pace.acceptTick()) return;
        logInMemory.setUsedBytes(raft().logBytes());
        batcher.tick();
        passedOn.tick(status, nanoTime());
        for (int ticks = 1 + initialTickAdvance.ticksToSkip(status, raft().membership()); ticks > 0; ticks--)
            feed(new Event.Tick());
        presence.tick(status, raft().membership());
        proposeNextChange();
        deadlines.sweep(status, raft().membership());
    }

    private void publishStatus() {
        var raft = raft();
        if (raft.role() == status.role()
                && raft.leader() == status.leader()
                && raft.currentTerm() == status.term()
                && raft.commitIndex() == status.commitIndex()) return;
        boolean otherLeader = raft.leader() != status.leader() || raft.currentTerm() != status.term();
        if (raft.role() != status.role() || raft.currentTerm() != status.term()) logRole(raft);
        status = new RaftStatus(raft.role(), raft.leader(), raft.currentTerm(), raft.commitIndex());
        if (otherLeader && status.hasLeader()) {
            dependencies.metrics().leaderChanged();
            deadlines.onLeaderElected();
        }
        dependencies.onStatus().accept(status);
    }

    /** Logs the line that etcd logs: "8e9e05c52164694d became pre-candidate at term 2". */
    private void logRole(Raft raft) {
        String self = Long.toHexString(dependencies.raft().self());
        String role = raft.role().name().toLowerCase(Locale.ROOT).replace('_', '-');
        logger.atInfo()
                .addKeyValue("local-member-id", self)
                .log("{} became {} at term {}", self, role, raft.currentTerm());
    }

    private void logHeldUp(Effect.DiskStalled heldUp) {
        logger.atWarn()
                .addKeyValue(
                        "local-member-id", Long.toHexString(dependencies.raft().self()))
                .addKeyValue("transferee-member-id", Long.toHexString(heldUp.to()))
                .log("leader is held up by its slow disk, tries to hand over leadership");
    }

    RaftNodeDependencies dependencies() {
        return dependencies;
    }
}

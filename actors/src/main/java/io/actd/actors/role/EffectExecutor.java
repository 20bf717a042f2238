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
    private final RaftNodeDependencies parts;
    private final ActorRef<Applier.Command> applier;
    private final RequestBatcher intake;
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
    private final InitialTickAdvance headStart;
    private final TickCoalescer pace;
    private final Logger logger;
    private @Nullable Raft raft;
    private RaftStatus status = RaftStatus.STARTING;
    private long lastMark;

    /** Large entries make many marks a second, so not every mark is logged. */
    private long lastLoggedMark;

    EffectExecutor(
            ActorRef<RaftNode.Command> self,
            RaftNodeDependencies parts,
            ActorRef<WalWriter.Append> walWriter,
            ActorRef<Applier.Command> applier,
            SnapshotSenders<RaftNode.Command> senders,
            ActorRef<SnapshotReceiver.Answer> received,
            ActorRef<Event.LogRead> logRead,
            Logger logger) {
        this.self = self;
        this.parts = parts;
        this.applier = applier;
        this.intake = new RequestBatcher(parts.pending(), parts.metrics());
        this.passedOn = new ForwardedProposals(parts.raft().self(), parts.pending(), this::sayAgain);
        this.changes = new ConfChangeQueue(parts.pending(), parts.raft().self());
        this.transfers = new LeaderTransfers(parts.pending());
        this.log = new WalQueue(walWriter);
        this.logRead = logRead;
        this.logInMemory = parts.environment().memory().of(Budget.LOG);
        this.senders = senders;
        this.installations = new SnapshotInstaller(parts.receiver(), received, applier, log, parts.metrics());
        this.deadlines = new RequestDeadlines(parts, intake, changes, reads);
        this.presence = LivenessAnnouncer.of(parts);
        this.headStart = InitialTickAdvance.of(parts, logger);
        this.pace = new TickCoalescer(parts.environment().clock(), parts.tick());
        this.logger = logger;
        this.heartbeats = new HeartbeatMonitor(
                parts.metrics(),
                parts.environment().clock(),
                logger,
                parts.tick().multipliedBy(parts.raft().heartbeatTicks()),
                parts.tick().multipliedBy(parts.raft().electionTicks()));
        this.news = new CommitNotifier(
                parts.environment().clock(),
                message -> parts.peers().send(new PeerMessage.Raft(message)),
                () -> self.tell(RaftNode.NewsDue.INSTANCE));
    }

    RequestBatcher intake() {
        return intake;
    }

    RaftStatus status() {
        return status;
    }

    private Raft raft() {
        return Objects.requireNonNull(raft, "the log is not recovered yet");
    }

    /** Builds the rules from the log and the applied state, and applies what was committed but not applied. */
    void start(WalWriter.Recovered log) {
        var state = parts.state();
        lastMark = log.mark().index();
        var recovered = new RecoveredState(
                log.hardState(), log.mark(), log.entries(), state.membership(), state.appliedIndex());
        raft = new Raft(parts.raft(), recovered, parts.environment().random());
        this.log.recovered(log.hardState(), raft.logBytes());
        parts.onMembers().run();
        feed(new Event.Tick());
        campaignIfAlone();
    }

    /** A member that is its own majority need not wait for an election timeout (spec OP-31). */
    private void campaignIfAlone() {
        var voters = raft().membership().voters();
        if (voters.size() == 1 && voters.contains(parts.raft().self()) && raft().leader() == 0) {
            feed(new Event.Campaign());
        }
    }

    /** Handles the commands that are the same in every role. */
    void on(RaftNode.Shared command) {
        switch (command) {
            case RaftNode.Receive receive -> onReceive(receive.message());
            case RaftNode.ProposeInTerm own -> onProposeInTerm(own);
            case RaftNode.FromLog(WalWriter.Persisted persisted) -> onPersisted(persisted.ticket());
            case RaftNode.FromLog(WalWriter.Recovered again) ->
                throw new IllegalStateException("the log was recovered twice");
            case RaftNode.FromLogReader(Event.LogRead read) -> feed(read);
            case RaftNode.FromSender(SnapshotSender.Ended ended) -> onSnapshotEnded(ended);
            case RaftNode.FromReceiver(SnapshotReceiver.Answer answer) -> onReceived(answer);
            case RaftNode.SnapshotAcknowledged acknowledged -> senders.acknowledged(acknowledged.ack());
            case RaftNode.SendStore send -> {
                if (status.isLeader() && !parts.state().isCorrupt()) senders.beginIfIdle(send.peer());
            }
            case RaftNode.ReplaceStore replace -> applier.tell(new Applier.Replace(replace.store()));
            case RaftNode.FromApplier(Applier.AppliedTo applied) -> onApplied(applied);
            case RaftNode.FromApplier(Applier.TermBegun begun) -> onTermBegun(begun.term());
            case RaftNode.FromApplier(Applier.StoreDurable durable) -> onStoreDurable(durable.mark());
            case RaftNode.Gathered gathered -> feedGathered();
            case RaftNode.NewsDue due -> news.sendDue();
            case RaftNode.Tick tick -> onTick();
            case RaftNode.Lost lost -> feed(new Event.PeerUnreachable(lost.peer()));
            case RaftNode.Refused(PeerMessage.Refused by) -> onRefused(by);
            case RaftNode.Unsent(Message.ForwardedProposal proposal) ->
                passedOn.takeBack(proposal).forEach(intake::addLater);
            case RaftNode.Repeated(Message.ForwardedProposal proposal) -> {
                if (status.isLeader() && takenOnce.takes(proposal, true)) take(proposal);
            }
            case RaftNode.PeerLeft left -> transfers.ended(left.peer(), false);
            case RaftNode.ChangeMembers change -> onChange(change);
            case RaftNode.TransferLeadership transfer -> onTransfer(transfer);
        }
    }

    private void onReceive(Message message) {
        if (message instanceof Message.HeartbeatReply reply) heartbeats.answered(reply);
        if (!(message instanceof Message.ForwardedProposal proposal)) feed(new Event.Receive(message));
        else if (!status.isLeader() || takenOnce.takes(proposal, false)) take(proposal);
    }

    private void take(Message.ForwardedProposal proposal) {
        feed(new Event.Receive(proposal));
        if (status.isLeader()) news.passedOn(proposal.from(), raft().lastEntry().index());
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
                parts.metrics().committed(commit.entries().getLast().index());
                applier.tell(new Applier.Apply(commit.entries()));
            }
            case Effect.ReadReady ready -> release(ready);
            // Asked again if the leader stays. Otherwise refused once the next leader is known (spec RG-3).
            case Effect.ReadDropped dropped -> reads.dropped(dropped.readId()).forEach(intake::addAgain);
            case Effect.ProposalDropped dropped -> onProposalDropped(dropped);
            // The client is answered by request id when the proposal is applied, no matter which member leads then.
            case Effect.Appended appended -> {}
            // The behaviours read the new role from the status, which is published already.
            case Effect.RoleChanged changed -> {}
            case Effect.HeldUpByDisk heldUp -> logHeldUp(heldUp);
            case Effect.TransferEnded ended -> transfers.ended(ended.to(), ended.completed());
            case Effect.ReadLog wanted -> parts.logReader().tell(new WalReader.Read(wanted, logRead));
            case Effect.SendSnapshot send -> senders.begin(send.peer());
            case Effect.InstallSnapshot install -> installations.ask(install.mark());
        }
    }

    private void send(Message message) {
        if (message instanceof Message.Heartbeat heartbeat) heartbeats.sent(heartbeat);
        if (message instanceof Message.ForwardedProposal proposal) passedOn.sent(proposal, nanoTime());
        news.send(message);
    }

    private void sayAgain(PeerMessage.Repeated proposal) {
        if (parts.state().members().allows(Feature.PROPOSALS_REPEATED))
            parts.peers().send(proposal);
    }

    private void release(Effect.ReadReady ready) {
        var tasks = reads.ready(ready.readId());
        if (tasks.isEmpty()) return;
        if (parts.state().appliedIndex() >= ready.readIndex()) parts.readers().runAll(tasks);
        else applier.tell(new Applier.ReadAt(ready.readIndex(), tasks));
    }

    private void onProposalDropped(Effect.ProposalDropped dropped) {
        long self = parts.raft().self();
        if (dropped.from() != self && dropped.reason() == Effect.DropReason.LOG_FULL) {
            var ids = dropped.payloads().stream().map(Command::requestIdOf).toList();
            parts.peers().send(new PeerMessage.Refused(self, dropped.from(), raft().currentTerm(), ids));
            return;
        }
        for (Payload payload : dropped.payloads()) {
            if (payload instanceof Command command) onDropped(command, dropped.reason());
            else if (payload instanceof ConfChangeProposal own) onDropped(own, dropped.reason());
            else if (dropped.reason() == Effect.DropReason.CONF_CHANGE_PENDING) onPassedOn(payload);
        }
    }

    private void onRefused(PeerMessage.Refused by) {
        for (long requestId : by.requestIds()) {
            if (!parts.pending().isProposedIn(by.term(), requestId)) continue; // it is on its way to a later leader
            parts.metrics().proposalFailed();
            parts.pending().complete(requestId, Outcome.refused(EtcdError.TOO_MANY_REQUESTS));
        }
    }

    private void onDropped(Command command, Effect.DropReason reason) {
        switch (reason) {
            case NO_LEADER -> intake.hold(command);
            case LOG_FULL -> intake.refuse(command, EtcdError.TOO_MANY_REQUESTS);
            case CONF_CHANGE_PENDING, NOT_A_MEMBER -> intake.refuse(command, EtcdError.PROPOSAL_DROPPED);
        }
    }

    private void onDropped(ConfChangeProposal change, Effect.DropReason reason) {
        switch (reason) {
            case NO_LEADER, CONF_CHANGE_PENDING -> changes.putBack(change); // spec M-6
            case LOG_FULL -> refuse(change, EtcdError.TOO_MANY_REQUESTS);
            case NOT_A_MEMBER -> refuse(change, EtcdError.PROPOSAL_DROPPED);
        }
    }

    private void refuse(ConfChangeProposal change, EtcdError refusal) {
        changes.refuse(change, refusal);
        if (change.requestId() != 0) parts.metrics().proposalFailed();
    }

    /**
     * A change passed on by another member came while an earlier change is not applied yet. It waits like a change of
     * this member.
     */
    private void onPassedOn(Payload change) {
        changes.add(ConfChangeProposal.passedOn(change, nanoTime()));
    }

    private long nanoTime() {
        return parts.environment().clock().nanoTime();
    }

    // ---- clients' work

    /** Has the gathered requests handed to the rules as one batch, once the messages now in the mailbox are handled. */
    void gather() {
        if (status.hasLeader() && intake.announceBatch()) self.tell(RaftNode.Gathered.INSTANCE);
    }

    private void feedGathered() {
        intake.batchTaken();
        if (!status.hasLeader()) return;
        List<Payload> proposals = intake.takeProposals(status.term());
        if (!proposals.isEmpty()) feed(new Event.Propose(Entry.Type.NORMAL, proposals));
        long term = status.term();
        List<RaftNode.Read> asked = intake.takeReads(term);
        if (!asked.isEmpty()) feed(new Event.ReadIndex(reads.ask(asked, term)));
    }

    private void onProposeInTerm(RaftNode.ProposeInTerm own) {
        if (status.isLeader() && status.term() == own.term()) {
            feed(new Event.Propose(Entry.Type.NORMAL, List.of(own.command())));
        } else {
            intake.refuse(own.command(), EtcdError.LEADER_CHANGED);
        }
    }

    private void onChange(RaftNode.ChangeMembers change) {
        hold(change);
        proposeNextChange();
    }

    void hold(RaftNode.ChangeMembers change) {
        changes.add(ConfChangeProposal.own(change, nanoTime()));
    }

    private void proposeNextChange() {
        if (!status.hasLeader()) return;
        var next = changes.next(raft());
        if (next != null) feed(new Event.Propose(Entry.Type.CONF_CHANGE, List.of(next)));
    }

    void onTransfer(RaftNode.TransferLeadership order) {
        if (!status.isLeader()) {
            transfers.refuse(order, EtcdError.NOT_LEADER);
        } else if (!raft().membership().isVoter(order.to())) {
            transfers.refuse(order, EtcdError.BAD_TRANSFEREE);
        } else {
            transfers.add(order);
            feed(new Event.TransferLeadership(order.to()));
        }
    }

    // ---- what the parts tell

    private void onPersisted(long ticket) {
        var done = log.onPersisted(ticket);
        done.thenSend().forEach(this::send);
        if (done.saved() != null && done.saved().index() - lastLoggedMark >= parts.snapshotCount()) { // spec OP-89
            lastLoggedMark = done.saved().index();
            logger.atInfo().addKeyValue("snapshot-index", done.saved().index()).log("saved snapshot to disk");
        }
        if (done.restart() != null) {
            lastMark = done.restart().index();
            feed(installations.durable(done.restart()));
        }
        if (!done.lasts().isEmpty())
            parts.metrics().persisted(done.lasts().getLast().index());
        for (var last : done.lasts()) feed(new Event.Persisted(last));
    }

    private void onSnapshotEnded(SnapshotSender.Ended ended) {
        if (senders.hasEnded(ended)) feed(new Event.SnapshotSent(ended.peer(), ended.mark(), ended.delivered()));
    }

    private void onReceived(SnapshotReceiver.Answer answer) {
        var told = installations.answered(answer);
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
            news.sendKept(); // while a removed member can still be reached
            feed(new Event.MembershipApplied(applied.index(), applied.membership()));
            parts.onMembers().run();
            campaignIfAlone();
            proposeNextChange();
        }
    }

    /** Proposes anew what leaders of earlier terms did not take (§8). From now on it is certain that they did not. */
    private void onTermBegun(long term) {
        parts.pending().lostBefore(term).forEach(intake::add);
    }

    /**
     * The store is durable up to the mark: drops older entries from memory, and now and then writes a mark to the log.
     */
    private void onStoreDurable(SnapshotMetadata mark) {
        feed(new Event.Compact(mark, parts.catchupEntries(), logInMemory.limitBytes()));
        // Also after so many bytes: a start reads all entries behind the last mark and keeps them in memory.
        boolean due = mark.index() - lastMark >= parts.snapshotCount()
                || log.bytesSinceMark() >= Math.min(MARK_BYTES, logInMemory.limitBytes());
        if (due && mark.index() > lastMark) {
            lastMark = mark.index();
            log.add(mark, Math.min(mark.index() - parts.catchupEntries(), raft().neededFromIndex()));
            log.writeNext();
        }
    }

    private void onTick() {
        if (!pace.counts()) return;
        logInMemory.hold(raft().logBytes());
        intake.tick();
        passedOn.tick(status, nanoTime());
        for (int ticks = 1 + headStart.ticks(status, raft().membership()); ticks > 0; ticks--) feed(new Event.Tick());
        presence.tick(status, raft().membership());
        proposeNextChange();
        deadlines.sweep(status, raft().membership());
    }

    private void publishStatus() {
        var rules = raft();
        if (rules.role() == status.role()
                && rules.leader() == status.leader()
                && rules.currentTerm() == status.term()
                && rules.commitIndex() == status.commitIndex()) return;
        boolean otherLeader = rules.leader() != status.leader() || rules.currentTerm() != status.term();
        if (rules.role() != status.role() || rules.currentTerm() != status.term()) logRole(rules);
        status = new RaftStatus(rules.role(), rules.leader(), rules.currentTerm(), rules.commitIndex());
        if (otherLeader && status.hasLeader()) {
            parts.metrics().leaderChanged();
            deadlines.leaderKnown();
        }
        parts.onStatus().accept(status);
    }

    /** Logs the line that etcd logs: "8e9e05c52164694d became pre-candidate at term 2". */
    private void logRole(Raft rules) {
        String self = Long.toHexString(parts.raft().self());
        String role = rules.role().name().toLowerCase(Locale.ROOT).replace('_', '-');
        logger.atInfo()
                .addKeyValue("local-member-id", self)
                .log("{} became {} at term {}", self, role, rules.currentTerm());
    }

    private void logHeldUp(Effect.HeldUpByDisk heldUp) {
        logger.atWarn()
                .addKeyValue("local-member-id", Long.toHexString(parts.raft().self()))
                .addKeyValue("transferee-member-id", Long.toHexString(heldUp.to()))
                .log("leader is held up by its slow disk, tries to hand over leadership");
    }

    RaftNodeDependencies parts() {
        return parts;
    }
}

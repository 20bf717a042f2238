package io.actd.actors.raft;

import io.actd.actors.api.MemberEvent;
import io.actd.actors.api.RaftStatus;
import io.actd.actors.api.ReadTask;
import io.actd.actors.api.TransferReason;
import io.actd.actors.applier.Applier;
import io.actd.actors.peer.PeerMessage;
import io.actd.actors.snapshot.SnapshotReceiver;
import io.actd.actors.snapshot.SnapshotSenders;
import io.actd.actors.wal.WalReader;
import io.actd.raft.Effect;
import io.actd.raft.Entry;
import io.actd.raft.Event;
import io.actd.raft.Message;
import java.util.ArrayList;
import java.util.List;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.slf4j.Logger;

/**
 * Executes the effects of the Raft core in order, by handing each to the actor or queue that is responsible for it.
 * Never calls the core: results come back to the {@link RaftDriver} as messages.
 */
final class EffectExecutor {
    private final RaftNodeDependencies dependencies;
    private final ClientRequests requests;
    private final WalQueue wal;
    private final ActorRef<Applier.Command> applier;
    private final ActorRef<Event.LogRead> walReadAdapter;
    final SnapshotSenders<RaftNode.Command> senders;
    final SnapshotInstaller installer;
    final HeartbeatMonitor heartbeats;
    final CommitNotifier notifier;
    private final UnappliedLeaseChanges leaseChanges = new UnappliedLeaseChanges();
    private final Logger log;

    EffectExecutor(
            ActorContext<RaftNode.Command> context,
            RaftNodeDependencies dependencies,
            ClientRequests requests,
            WalQueue wal,
            ActorRef<Applier.Command> applier) {
        var config = dependencies.config();
        var environment = dependencies.environment();

        var transport = dependencies.peers();
        var self = context.getSelf();
        this.dependencies = dependencies;
        this.requests = requests;
        this.wal = wal;
        this.applier = applier;
        this.log = context.getLog();
        this.senders = new SnapshotSenders<>(context, dependencies.snapshots(), RaftNode.FromSender::new);
        var openAdapter = context.messageAdapter(SnapshotReceiver.OpenResponse.class, RaftNode.FromReceiver::new);
        this.installer =
                new SnapshotInstaller(dependencies.receiver(), openAdapter, applier, wal, dependencies.metrics());
        this.walReadAdapter = context.messageAdapter(Event.LogRead.class, RaftNode.FromWalReader::new);
        this.heartbeats = new HeartbeatMonitor(
                dependencies.metrics(), environment.clock(), log, config.heartbeat(), config.electionTimeout());
        this.notifier = new CommitNotifier(
                environment.clock(),
                message -> transport.send(new PeerMessage.Raft(message)),
                () -> self.tell(RaftNode.CommitNotificationDue.INSTANCE));
    }

    /** Executes the effects of one event, after which the core has {@code status}, and starts the next WAL write. */
    void execute(List<Effect> effects, RaftStatus status) {
        for (var effect : effects) {
            switch (effect) {
                case Effect.Persist persist -> persist(persist, status);
                case Effect.Send send -> send(send.message());
                case Effect.Commit commit -> apply(commit.entries());
                case Effect.ReadReady ready -> runReads(ready, status);
                case Effect.ReadDropped dropped -> requests.onReadDropped(dropped.readId());
                case Effect.ProposalDropped dropped -> requests.onProposalDropped(dropped, status.term());
                // The request is completed by its id when the entry is applied, whichever member leads by then.
                case Effect.Appended appended -> {}
                // The behaviors read the new role from the status, which is already published.
                case Effect.RoleChanged changed -> {}
                case Effect.DiskStalled stalled -> {
                    dependencies.listener().onEvent(new MemberEvent.TransferStarted(TransferReason.STALLED_DISK));
                    logDiskStall(stalled.to());
                }
                case Effect.TransferEnded ended -> requests.transfers.complete(ended.to(), ended.completed());
                case Effect.ReadLog read -> dependencies.walReader().tell(new WalReader.Read(read, walReadAdapter));
                case Effect.SendSnapshot send -> senders.start(send.peer());
                case Effect.InstallSnapshot install -> installer.install(install.snapshot());
            }
        }
        wal.writeNext();
    }

    /** Sends a message whose preconditions are durable. */
    void send(Message message) {
        if (message instanceof Message.Heartbeat heartbeat) heartbeats.onSent(heartbeat);
        if (message instanceof Message.ForwardedProposal proposal) requests.onForwarded(proposal);
        notifier.send(message);
    }

    /** Cancels snapshot transfers, heartbeat timings and delayed appends after this member has lost leadership. */
    void stopLeading() {
        senders.stopAll();
        heartbeats.stop();
        notifier.stop();
        leaseChanges.clear();
    }

    private void persist(Effect.Persist persist, RaftStatus status) {
        if (status.isLeader()) {
            leaseChanges.onAppended(persist.entries(), dependencies.state().appliedIndex());
            if (!persist.entries().isEmpty())
                senders.onAppended(persist.entries().getFirst().index());
        }
        wal.add(persist);
    }

    private void apply(List<Entry> entries) {
        dependencies.metrics().committed(entries.getLast().index());
        applier.tell(new Applier.Apply(entries));
    }

    private void runReads(Effect.ReadReady ready, RaftStatus status) {
        var tasks = requests.takeReadyReads(ready.readId());
        if (tasks.isEmpty()) return;
        if (dependencies.state().appliedIndex() >= ready.readIndex()) {
            dependencies.applier().readExecutor().runAll(tasks);
            return;
        }
        var runnable = new ArrayList<ReadTask>();
        var waiting = new ArrayList<ReadTask>();
        for (var task : tasks) {
            if (readsUnchangedLeases(task, status)) runnable.add(task);
            else waiting.add(task);
        }
        dependencies.applier().readExecutor().runAll(runnable);
        applier.tell(new Applier.ReadAt(ready.readIndex(), waiting));
    }

    /** Once a leader has applied an entry of its term, it has appended all unapplied entries itself. */
    private boolean readsUnchangedLeases(ReadTask task, RaftStatus status) {
        var state = dependencies.state();
        var leaseIds = task.leaseIds();
        return leaseIds != null
                && status.isLeader()
                && state.appliedTerm() == status.term()
                && leaseIds.stream().noneMatch(id -> leaseChanges.contains(id, state.appliedIndex()));
    }

    private void logDiskStall(long transferee) {
        log.atWarn()
                .addKeyValue("local-member-id", Long.toHexString(dependencies.memberId()))
                .addKeyValue("transferee-member-id", Long.toHexString(transferee))
                .log("leader disk is stalled; transferring leadership");
    }
}

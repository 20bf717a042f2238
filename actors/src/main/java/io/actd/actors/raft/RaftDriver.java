package io.actd.actors.raft;

import io.actd.actors.api.LogMemory;
import io.actd.actors.api.RaftStatus;
import io.actd.actors.applier.Applier;
import io.actd.actors.snapshot.SnapshotReceiver;
import io.actd.actors.snapshot.SnapshotSenders;
import io.actd.actors.wal.WalWriter;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Outcome;
import io.actd.raft.Effect;
import io.actd.raft.Entry;
import io.actd.raft.Event;
import io.actd.raft.Raft;
import io.actd.raft.RecoveredState;
import io.actd.raft.SnapshotMetadata;
import java.util.Locale;
import java.util.Objects;
import java.util.function.LongSupplier;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Owns the Raft core, and runs the events that the {@link RaftNode}'s behaviors feed to it. After each event it
 * publishes the status, and passes the effects to the {@link RoleBehavior} of the core's role. It holds only what
 * outlives a role.
 */
final class RaftDriver {
    private static final Logger log = LoggerFactory.getLogger(RaftDriver.class);

    final RaftNodeDependencies dependencies;
    final ActorRef<Applier.Command> applier;
    final WalQueue wal;
    final ActorRef<Event.LogRead> walReadAdapter;
    final ClientRequests requests;
    final SnapshotInstaller installer;
    final LongSupplier transferIds;

    private final ActorContext<RaftNode.Command> context;
    private final LogCompactor compactor;

    private final InitialTickAdvance tickAdvance;
    private final TickCoalescer tickCoalescer;

    /** The index that the applier is waiting to be persisted; {@link Long#MAX_VALUE} if there is none. */
    private long awaitedIndex = Long.MAX_VALUE;

    private @Nullable Raft raft;
    private RoleBehavior role;
    private boolean batchScheduled;
    private RaftStatus status = RaftStatus.STARTING;

    RaftDriver(
            ActorContext<RaftNode.Command> context,
            RaftNodeDependencies dependencies,
            ActorRef<WalWriter.Append> walWriter,
            ActorRef<Applier.Command> applier) {
        var config = dependencies.config();
        var environment = dependencies.environment();
        this.context = context;
        this.dependencies = dependencies;
        this.applier = applier;
        this.wal = new WalQueue(walWriter, dependencies.walTimer());
        this.requests = new ClientRequests(dependencies);
        var openAdapter = context.messageAdapter(SnapshotReceiver.OpenResponse.class, RaftNode.FromReceiver::new);
        this.installer =
                new SnapshotInstaller(dependencies.receiver(), openAdapter, applier, wal, dependencies.metrics());
        this.walReadAdapter = context.messageAdapter(Event.LogRead.class, RaftNode.FromWalReader::new);
        this.compactor =
                new LogCompactor(dependencies, wal, environment.memory().of(LogMemory.ENTRIES));
        this.transferIds = SnapshotSenders.newTransferIds(environment.clock());

        this.tickAdvance = InitialTickAdvance.of(dependencies);
        this.tickCoalescer = new TickCoalescer(environment.clock(), config.heartbeat());
        this.role = new FollowerBehavior(context, this);
    }

    RequestBatcher batcher() {
        return requests.batcher;
    }

    RaftStatus status() {
        return status;
    }

    long nanoTime() {
        return dependencies.environment().clock().nanoTime();
    }

    Raft raft() {
        return Objects.requireNonNull(raft, "WAL is not recovered yet");
    }

    /** Creates the Raft core from the WAL and the applied state, and applies the committed but unapplied entries. */
    void start(WalWriter.Recovered replayed) {
        var state = dependencies.state();
        var recovered = new RecoveredState(
                replayed.hardState(),
                replayed.snapshot(),
                replayed.entries(),
                state.membership(),
                state.appliedIndex());
        raft = new Raft(
                dependencies.raft(), recovered, dependencies.environment().random());
        compactor.onLogStart(replayed.snapshot());
        wal.onRecovered(replayed.hardState(), raft.logBytes());
        applier.tell(new Applier.CheckStore());
        dependencies.onMembershipChange().run();
        feed(new Event.Tick());
        campaignIfAlone();
    }

    /** Runs one event through the core; does nothing for null. */
    void feed(@Nullable Event event) {
        if (event == null) return;
        var before = status();
        var results = raft().on(event);
        // Publish first: this member must know its new status before its peers do.
        publishStatus(raft());
        notifyIfPersisted();
        if (status().role() != before.role() || status().term() != before.term()) changeRole(before);
        for (var effect : results) role.execute(effect);
        Effect.ReadReady ready;
        while ((ready = requests.reads.pollCommitted(status.commitIndex())) != null) role.runReads(ready);
        wal.writeNext();
    }

    private void publishStatus(Raft core) {
        boolean newTerm = core.currentTerm() != status.term();
        boolean newRole = newTerm || core.role() != status.role();
        boolean newLeader = newTerm || core.leader() != status.leader();
        if (!newRole
                && !newLeader
                && core.commitIndex() == status.commitIndex()
                && core.persistedIndex() == status.persistedIndex()
                && core.announcedIndex() == status.announcedIndex()) {
            return;
        }
        status = new RaftStatus(
                core.role(),
                core.leader(),
                core.currentTerm(),
                core.commitIndex(),
                core.persistedIndex(),
                core.announcedIndex());
        if (newRole) logRole();
        dependencies.onStatus().accept(status);
        if (newLeader && status.hasLeader()) requests.onLeaderElected();
    }

    /** Logs the same line as etcd: "8e9e05c52164694d became pre-candidate at term 2". */
    private void logRole() {
        String id = Long.toHexString(dependencies.memberId());
        String name = status.role().name().toLowerCase(Locale.ROOT).replace('_', '-');
        log.atInfo().addKeyValue("local-member-id", id).log("{} became {} at term {}", id, name, status.term());
    }

    private void changeRole(RaftStatus before) {
        // A follower can become a candidate only in a later term, so this is the start or the end of a pre-vote.
        if (role instanceof FollowerBehavior && status().term() == before.term()) return;
        role.onExit();
        requests.reads.retryUncommitted();
        role = switch (status().role()) {
            case FOLLOWER, PRE_CANDIDATE -> new FollowerBehavior(context, this);
            case CANDIDATE -> new CandidateBehavior(context, this);
            case LEADER -> new LeaderBehavior(context, this);
        };
    }

    /** Notifies the applier once the WAL durably holds this index. It replaces an earlier request. */
    void awaitPersisted(long index) {
        awaitedIndex = index;
        notifyIfPersisted();
    }

    private void notifyIfPersisted() {
        if (status.persistedIndex() < awaitedIndex) return;
        awaitedIndex = Long.MAX_VALUE;
        applier.tell(new Applier.Persisted());
    }

    // ---- leadership

    /**
     * Starts an election if this member is the only voter and has no leader. A single voter need not wait for an
     * election timeout (spec OP-31).
     */
    private void campaignIfAlone() {
        if (raft().membership().isLoneVoter(dependencies.memberId()) && raft().leader() == 0) {
            feed(new Event.Campaign());
        }
    }

    // ---- client requests

    /**
     * Returns the behavior for the next message. The batched requests are submitted after the messages that are now in
     * the mailbox.
     */
    RoleBehavior next() {
        if (status().hasLeader() && !batchScheduled && (canSubmitProposals() || requests.reads.hasBatch())) {
            batchScheduled = true;
            context.getSelf().tell(new RaftNode.SubmitBatch());
        }
        return role;
    }

    /** During a handover the proposals wait here and not in the core, which would not drop the abandoned ones. */
    private boolean canSubmitProposals() {
        return batcher().hasBatch() && !raft().isHandingOver();
    }

    void submitBatch() {
        batchScheduled = false;
        if (!status().hasLeader()) return;
        if (canSubmitProposals()) {
            var proposals = batcher().takeProposals(status.term());
            if (!proposals.isEmpty()) feed(new Event.Propose(Entry.Type.NORMAL, proposals));
        }
        if (requests.reads.hasBatch()) feed(requests.reads.takeBatch());
    }

    /** Queues a membership change and submits the next one. May be called before {@link #start}. */
    void onChangeMembers(RaftNode.ChangeMembers change) {
        requests.addConfChange(change);
        submitNextConfChange();
    }

    private void submitNextConfChange() {
        if (status().hasLeader()) feed(requests.takeConfChange(raft()));
    }

    /** Starts or rejects a leadership transfer. May be called before {@link #start}. */
    void onTransferLeadership(RaftNode.TransferLeadership request) {
        if (!status().isLeader()) {
            dependencies.pending().complete(request.requestId(), Outcome.failure(EtcdError.NOT_LEADER));
        } else if (!raft().membership().isVoter(request.to())) {
            dependencies.pending().complete(request.requestId(), Outcome.failure(EtcdError.BAD_TRANSFEREE));
        } else {
            requests.addTransfer(request);
            feed(new Event.TransferLeadership(request.to()));
        }
    }

    // ---- WAL, applier and snapshots

    void onPersisted(long batchId) {
        var batch = wal.onPersisted(batchId);
        batch.thenSend.forEach(role::send);
        if (batch.snapshot != null) compactor.onSaved(batch.snapshot);
        if (batch.snapshot != null && batch.restarts) {
            compactor.onLogStart(batch.snapshot);
            feed(installer.onPersisted(batch.snapshot));
        }
        if (!batch.lastIds.isEmpty()) {
            dependencies.metrics().persisted(batch.lastIds.getLast().index());
        }
        for (var last : batch.lastIds) feed(new Event.Persisted(last));
    }

    void onApplied(Applier.AppliedTo applied) {
        feed(new Event.Applied(applied.index()));
        if (applied.membership() == null) return;
        feed(new Event.MembershipApplied(applied.index(), applied.membership()));
        dependencies.onMembershipChange().run();
        campaignIfAlone();
        submitNextConfChange();
    }

    void onStoreDurable(SnapshotMetadata snapshot) {
        feed(compactor.compactEvent(snapshot));
        compactor.saveIfDue(snapshot, raft());
    }

    // ---- time

    /**
     * Advances the time of the core and of the requests. Returns false for a tick that follows the last one too
     * closely.
     */
    boolean tick() {
        if (!tickCoalescer.acceptTick()) return false;

        compactor.recordLogBytes(raft().logBytes());
        batcher().tick();
        int ticks = 1 + tickAdvance.ticksToSkip(status(), raft().membership());
        for (int i = 0; i < ticks; i++) feed(new Event.Tick());

        submitNextConfChange();
        requests.expire(status(), raft().membership());
        return true;
    }
}

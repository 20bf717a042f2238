package io.actd.actors.role;

import io.actd.actors.api.MemberChange;
import io.actd.actors.api.ReadTask;
import io.actd.actors.applier.Applier;
import io.actd.actors.applier.ReceivedSnapshot;
import io.actd.actors.peer.PeerMessage;
import io.actd.actors.peer.PeerMessage.SnapshotAck;
import io.actd.actors.snapshot.SnapshotReceiver;
import io.actd.actors.snapshot.SnapshotSender;
import io.actd.actors.snapshot.SnapshotSenders;
import io.actd.actors.supervision.Supervision;
import io.actd.actors.wal.WalWriter;
import io.actd.raft.Event;
import io.actd.raft.Message;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/**
 * Runs Raft for this member: feeds events to the pure rules and carries out their effects in order.
 *
 * <p>This first behaviour only waits for the log; {@link FollowerBehavior}, {@link CandidateBehavior} and {@link LeaderBehavior} follow.
 * Requests of clients are bounded before they reach the mailbox ({@code PendingResponses}, {@code MemberFacade}), messages
 * of peers by their windows. Parent of the {@link WalWriter} and the {@link Applier}: if one of the three fails, all
 * stop and the process ends.
 */
public final class RaftNode extends RoleBehavior {
    public sealed interface Command {}

    /** A client's command for the log; its reply goes through {@code PendingResponses}. */
    public record Propose(io.actd.persistence.state.Command command) implements Command {}

    /** A command that only this member may put into the log, as leader of that term: it is neither held nor passed on. */
    public record ProposeInTerm(long term, io.actd.persistence.state.Command command) implements Shared {}

    /**
     * A linearizable read (thesis §6.4).
     *
     * @param attemptedTerm the term in which a leader was asked without success, 0 if none was
     */
    public record Read(ReadTask task, long receivedNanos, long attemptedTerm) implements Command {
        /** A read that no leader was asked about yet. */
        public Read(ReadTask task, long receivedNanos) {
            this(task, receivedNanos, 0);
        }

        Read attemptedIn(long term) {
            return new Read(task, receivedNanos, term);
        }
    }

    /** Commands that every role handles alike, through {@link EffectExecutor}. */
    sealed interface Shared extends Command {}

    /** A message of another member. */
    public record Receive(Message message) implements Shared {}

    /** A message to that peer was lost, or the peer is unreachable. */
    public record PeerUnreachable(long peer) implements Shared {}

    /** Proposals that another member passed on before and believes lost. */
    public record ProposalResent(Message.ForwardedProposal proposal) implements Shared {}

    /** Proposals that were to be passed on to the leader but never left this process. */
    public record ProposalUnsent(Message.ForwardedProposal proposal) implements Shared {}

    /** The leader had no room for proposals that this member passed on to it. */
    public record ProposalsRejected(PeerMessage.ProposalsRejected rejection) implements Shared {}

    /** That peer stops, in good order. */
    public record PeerLeft(long peer) implements Shared {}

    /** A change of the membership (spec cluster.md); its reply goes through {@code PendingResponses}. */
    public record ChangeMembers(MemberChange change, long requestId) implements Shared {}

    /** Hand leadership to that member (spec MT-12); the reply goes through {@code PendingResponses}. */
    public record TransferLeadership(long to, long requestId) implements Shared {}

    /** A peer answered the sender of the store. */
    public record SnapshotAcknowledged(SnapshotAck ack) implements Shared {}

    /** A peer needs the store, although it has the log: its own is corrupt. */
    public record SendSnapshot(long peer) implements Shared {}

    /** The store of this member is corrupt, and this newer one takes its place. */
    public record ReplaceStore(ReceivedSnapshot snapshot) implements Shared {}

    record FromSender(SnapshotSender.Finished finished) implements Shared {}

    record FromReceiver(SnapshotReceiver.OpenResponse response) implements Shared {}

    record FromWalReader(Event.LogRead read) implements Shared {}

    record FromWalWriter(WalWriter.Event event) implements Shared {}

    record FromApplier(Applier.Report report) implements Shared {}

    /** The messages that were in the mailbox before this one are gathered: hand them to the rules as one batch. */
    enum SubmitBatch implements Shared {
        INSTANCE
    }

    /** Appends that {@link CommitNotifier} kept back may be due. */
    enum CommitNotificationDue implements Shared {
        INSTANCE
    }

    enum Tick implements Shared {
        INSTANCE
    }

    private final RaftNodeDependencies dependencies;
    private final EffectExecutor effects;

    private RaftNode(ActorContext<Command> context, RaftNodeDependencies dependencies) {
        super(context);
        this.dependencies = dependencies;
        ActorRef<WalWriter.Event> log = context.messageAdapter(WalWriter.Event.class, FromWalWriter::new);
        ActorRef<Applier.Report> report = context.messageAdapter(Applier.Report.class, FromApplier::new);
        var failpoints = dependencies.environment().failpoints();
        var walWriter = context.spawn(Supervision.stopOnFailure(WalWriter.create(log), failpoints), "wal-writer");
        var applier = context.spawn(
                Supervision.stopOnFailure(Applier.create(dependencies.applierDependencies(report)), failpoints),
                "applier");
        context.watch(walWriter);
        context.watch(applier);
        this.effects = new EffectExecutor(
                context.getSelf(),
                dependencies,
                walWriter,
                applier,
                new SnapshotSenders<>(context, dependencies.snapshots(), failpoints, FromSender::new),
                context.messageAdapter(SnapshotReceiver.OpenResponse.class, FromReceiver::new),
                context.messageAdapter(Event.LogRead.class, FromWalReader::new),
                context.getLog());
    }

    public static Behavior<Command> create(RaftNodeDependencies dependencies) {
        return Behaviors.setup(context -> new RaftNode(context, dependencies));
    }

    @Override
    public Behavior<Command> onMessage(Command command) {
        switch (command) {
            case FromWalWriter(WalWriter.Recovered recovered) -> {
                return onRecovered(recovered);
            }
            case Propose propose -> effects.batcher().hold(propose.command());
            case Read read -> effects.batcher().add(read);
            case ChangeMembers change -> effects.hold(change);
            case TransferLeadership transfer -> effects.onTransfer(transfer);
            // Peers send again. Nothing else can arrive before the log is read.
            case Shared ignored -> {}
        }
        return this;
    }

    private Behavior<Command> onRecovered(WalWriter.Recovered recovered) {
        return Behaviors.withTimers(timers -> {
            // A fixed delay would add the scheduler's own steps to each tick, about a tenth of every election timeout.
            timers.startTimerAtFixedRate(Tick.INSTANCE, dependencies.tick());
            effects.start(recovered);
            return new FollowerBehavior(getContext(), effects).next();
        });
    }
}

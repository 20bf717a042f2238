package io.actd.actors.raft;

import io.actd.actors.api.MemberChange;
import io.actd.actors.api.ReadTask;
import io.actd.actors.applier.Applier;
import io.actd.actors.snapshot.SnapshotReceiver;
import io.actd.actors.snapshot.SnapshotSender;
import io.actd.actors.supervision.ActorFailedException;
import io.actd.actors.supervision.Supervision;
import io.actd.actors.wal.WalWriter;
import io.actd.protocol.peer.PeerProto;
import io.actd.protocol.peer.PeerProto.SnapshotAck;
import io.actd.raft.Event;
import io.actd.raft.Message;
import io.actd.statemachine.CommandPayload;
import java.util.List;
import java.util.Set;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.ChildFailed;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.Signal;
import org.apache.pekko.actor.typed.javadsl.AbstractMatchingBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/**
 * The actor that runs Raft for this member: feeds events to the Raft core and executes its effects in order.
 *
 * <p>This initial behavior only waits for WAL recovery; {@link FollowerBehavior}, {@link CandidateBehavior} and
 * {@link LeaderBehavior} follow. Client requests are bounded before they reach the mailbox ({@code PendingResponses},
 * {@code MemberFacade}), and peer messages by their windows. Parent of the {@link WalWriter} and the {@link Applier}:
 * if any of the three fails, all stop, and the member reopens or ends.
 */
public final class RaftNode extends AbstractMatchingBehavior<RaftNode.Command> {
    /** The messages of the Raft node. */
    public sealed interface Command {}

    /** Proposes a client's command. Its request waits in {@code PendingResponses}. */
    public record Propose(CommandPayload command) implements Command {}

    /** Proposes a command only if this member is the leader of {@code term}. It is neither held nor forwarded. */
    public record ProposeInTerm(long term, CommandPayload command) implements Shared {}

    /** A linearizable read (thesis §6.4). */
    public record Read(ReadTask task, long receivedNanos) implements Shared {}

    /** Commands that all roles handle. */
    sealed interface Shared extends Command {}

    /** Commands that only the leader handles. They may arrive after it has stepped down. */
    sealed interface ForLeader extends Command {}

    /** A Raft message from a peer. */
    public record Receive(Message message) implements Shared {}

    /** A message to that peer was lost, or the peer is unreachable. */
    public record PeerUnreachable(long peer) implements Shared {}

    /** The process of a peer is gone. */
    public record PeerDown(Event.PeerDown event) implements Shared {}

    /** Proposals that a peer forwarded before and presumes lost. */
    public record ProposalResent(Message.ForwardedProposal proposal, long batchId) implements ForLeader {}

    /** Proposals that were to be forwarded to the leader but never left this process. */
    public record ProposalUnsent(Message.ForwardedProposal proposal) implements Command {}

    /** The leader had no capacity for proposals that this member forwarded. */
    public record ProposalsRejected(long term, PeerProto.ProposalsRejected rejection) implements Shared {}

    /** That peer is shutting down gracefully. */
    public record PeerLeft(long peer) implements Shared {}

    /** Changes the membership (spec cluster.md). The request waits in {@code PendingResponses}. */
    public record ChangeMembers(MemberChange change, long requestId) implements Shared {}

    /** Transfers leadership to member {@code to} (spec MT-12). The request waits in {@code PendingResponses}. */
    public record TransferLeadership(long to, long requestId) implements Shared {}

    /** Asks which members are known to have the log up to {@code index}. Only a leader knows any. */
    public record FindMembersWithEntry(long index, ActorRef<Set<Long>> replyTo) implements Shared {}

    /** A peer has acknowledged snapshot chunks. */
    public record SnapshotAcknowledged(long peer, SnapshotAck ack) implements ForLeader {}

    /** See {@link Event.SuccessorsRanked}. */
    public record SuccessorsRanked(List<Long> voters) implements ForLeader {}

    record FromSender(SnapshotSender.Finished finished) implements ForLeader {}

    record FromReceiver(SnapshotReceiver.OpenResponse response) implements Shared {}

    record FromWalReader(Event.LogRead read) implements ForLeader {}

    record FromWalWriter(WalWriter.Event event) implements Shared {}

    record FromApplier(Applier.Report report) implements Shared {}

    /** Submits the requests that preceded this message in the mailbox to the Raft core as one batch. */
    record SubmitBatch() implements Shared {}

    /** Messages that the {@link MessageCoalescer} delayed may be due. */
    record DelayedMessagesDue() implements ForLeader {}

    /** Passes a message to the applier, which is a child of this actor. */
    public record ToApplier(Applier.Command command) implements Shared {}

    record Tick() implements Command {}

    private final RaftNodeDependencies dependencies;
    private final RaftDriver driver;

    private RaftNode(ActorContext<Command> context, RaftNodeDependencies dependencies) {
        super(context);
        this.dependencies = dependencies;
        ActorRef<WalWriter.Event> log = context.messageAdapter(WalWriter.Event.class, FromWalWriter::new);
        ActorRef<Applier.Report> report = context.messageAdapter(Applier.Report.class, FromApplier::new);
        var failpoints = dependencies.environment().failpoints();
        var walWriter = context.spawn(
                Supervision.stopOnFailure(WalWriter.create(log), failpoints),
                "wal-writer",
                DispatcherSelector.fromConfig("actd.wal-dispatcher"));
        var applier = context.spawn(
                Supervision.stopOnFailure(Applier.create(dependencies.applier(), report), failpoints),
                "applier",
                Applier.DISPATCHER);
        context.watch(walWriter);
        context.watch(applier);
        this.driver = new RaftDriver(context, dependencies, walWriter, applier);
    }

    /** Creates the Raft node, which spawns its WAL writer and applier and starts once the WAL is recovered. */
    public static Behavior<Command> create(RaftNodeDependencies dependencies) {
        return Behaviors.setup(context -> new RaftNode(context, dependencies));
    }

    @Override
    public Behavior<Command> onMessage(Command command) {
        switch (command) {
            case FromWalWriter(WalWriter.Recovered recovered) -> {
                return onRecovered(recovered);
            }
            case Propose propose -> driver.batcher().hold(propose.command());
            case Read read -> driver.requests.reads.add(read);
            case ChangeMembers change -> driver.onChangeMembers(change);
            case TransferLeadership transfer -> driver.onTransferLeadership(transfer);
            // Peers resend their messages, and nothing else can arrive before the WAL is recovered.
            case Command ignored -> {}
        }
        return this;
    }

    @Override
    public Behavior<Command> onSignal(Signal signal) {
        return failWithChild(signal, driver.applier);
    }

    /** Fails the node if its WAL writer or its applier has failed. Only the applier is recoverable. */
    static Behavior<Command> failWithChild(Signal signal, ActorRef<?> applier) {
        if (signal instanceof ChildFailed failed) {
            throw new ActorFailedException(failed, applier.equals(failed.getRef()));
        }
        return Behaviors.unhandled();
    }

    private Behavior<Command> onRecovered(WalWriter.Recovered recovered) {
        return Behaviors.withTimers(timers -> {
            // A fixed delay would add the scheduler's granularity to each tick, about a tenth of every election
            // timeout.
            timers.startTimerAtFixedRate(new Tick(), dependencies.config().heartbeat());
            driver.start(recovered);
            return driver.next();
        });
    }
}

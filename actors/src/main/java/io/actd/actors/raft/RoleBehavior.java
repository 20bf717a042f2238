package io.actd.actors.raft;

import io.actd.actors.applier.Applier;
import io.actd.actors.peer.PeerMessage;
import io.actd.actors.wal.WalReader;
import io.actd.raft.Effect;
import io.actd.raft.Entry;
import io.actd.raft.Message;
import java.util.List;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.Signal;
import org.apache.pekko.actor.typed.javadsl.AbstractMatchingBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;

/**
 * The behavior of the {@link RaftNode} in one role and one term. It owns what only that role needs, so leaving the role
 * disposes of it. The {@link RaftDriver} chooses the next behavior whenever the Raft core changes its role or its term.
 */
abstract sealed class RoleBehavior extends AbstractMatchingBehavior<RaftNode.Command>
        permits FollowerBehavior, CandidateBehavior, LeaderBehavior {
    final RaftDriver driver;
    final RaftNodeDependencies dependencies;
    final SharedCommandHandler shared;

    RoleBehavior(ActorContext<RaftNode.Command> context, RaftDriver driver) {
        super(context);
        this.driver = driver;
        this.dependencies = driver.dependencies;
        this.shared = new SharedCommandHandler(driver);
    }

    @Override
    public final Behavior<RaftNode.Command> onMessage(RaftNode.Command command) {
        handle(command);
        return driver.next();
    }

    @Override
    public final Behavior<RaftNode.Command> onSignal(Signal signal) {
        return RaftNode.failWithChild(signal, driver.applier);
    }

    /** Handles a message, and passes whatever all roles have in common to {@link #shared}. */
    abstract void handle(RaftNode.Command command);

    /**
     * Executes an effect by handing it to an actor or a queue. It never calls the core, because results come back as
     * messages.
     */
    void execute(Effect effect) {
        switch (effect) {
            case Effect.Persist persist -> driver.wal.add(persist);
            case Effect.Send send -> send(send.message());
            case Effect.Commit commit -> apply(commit.entries());
            case Effect.ReadReady ready -> runReads(ready);
            case Effect.ReadDropped dropped -> driver.requests.reads.onDropped(dropped.readId());
            case Effect.ProposalDropped dropped ->
                driver.requests.onProposalDropped(dropped, driver.status().term());

            case Effect.TransferEnded ended -> driver.requests.onTransferEnded(ended.to(), ended.completed());
            case Effect.ReadLog read -> dependencies.walReader().tell(new WalReader.Read(read, driver.walReadAdapter));
            case Effect.SendSnapshot send -> {} // the leader has stepped down in the same step
            case Effect.InstallSnapshot install -> driver.installer.install(install.snapshot());
        }
    }

    private void apply(List<Entry> entries) {
        dependencies.metrics().committed(entries.getLast().index());
        driver.applier.tell(new Applier.Apply(entries, isTimingEntry()));
    }

    /** Runs the reads once their index is committed and applied. */
    final void runReads(Effect.ReadReady ready) {
        if (ready.readIndex() > driver.status().commitIndex()) {
            driver.requests.reads.awaitCommit(ready);
            return;
        }
        var tasks = driver.requests.reads.takeReady(ready.readId());
        if (dependencies.state().appliedIndex() >= ready.readIndex()) {
            dependencies.applier().readExecutor().runAll(tasks);
        } else if (!tasks.isEmpty()) {
            driver.applier.tell(new Applier.ReadAt(ready.readIndex(), tasks));
        }
    }

    /** Sends a message whose preconditions are durable. */
    void send(Message message) {
        dependencies.peers().send(new PeerMessage.Raft(message));
    }

    /** Ends the work of this role when another behavior takes over. */
    void onExit() {}

    /** Returns whether this role is measuring how long an entry takes until it is applied. */
    boolean isTimingEntry() {
        return false;
    }
}

package io.actd.actors.raft;

import io.actd.actors.api.RaftStatus;
import io.actd.actors.api.ReadTask;
import io.actd.actors.applier.Applier;
import io.actd.actors.snapshot.SnapshotReceiver;
import io.actd.actors.wal.WalReader;
import io.actd.raft.Effect;
import io.actd.raft.Entry;
import io.actd.raft.Event;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.javadsl.ActorContext;

/**
 * Executes the effects of the Raft core that need no state of a role, by handing each to the actor or queue that is responsible for it.
 * Never calls the core: results come back to the {@link RaftDriver} as messages.
 */
final class EffectExecutor {
    private final RaftNodeDependencies dependencies;
    private final ClientRequests requests;
    private final WalQueue wal;
    private final ActorRef<Applier.Command> applier;
    private final ActorRef<Event.LogRead> walReadAdapter;
    final SnapshotInstaller installer;

    EffectExecutor(
            ActorContext<RaftNode.Command> context,
            RaftNodeDependencies dependencies,
            ClientRequests requests,
            WalQueue wal,
            ActorRef<Applier.Command> applier) {
        this.dependencies = dependencies;
        this.requests = requests;
        this.wal = wal;
        this.applier = applier;

        var openAdapter = context.messageAdapter(SnapshotReceiver.OpenResponse.class, RaftNode.FromReceiver::new);
        this.installer =
                new SnapshotInstaller(dependencies.receiver(), openAdapter, applier, wal, dependencies.metrics());
        this.walReadAdapter = context.messageAdapter(Event.LogRead.class, RaftNode.FromWalReader::new);
    }

    /** Executes an effect of an event, after which the core has {@code status}. */
    void execute(Effect effect, RaftStatus status) {
        switch (effect) {
            case Effect.Persist persist -> wal.add(persist);
            case Effect.Send send -> throw new IllegalArgumentException("the role sends " + send);
            case Effect.Commit commit -> apply(commit.entries());
            case Effect.ReadReady ready -> runReads(ready, task -> false);
            case Effect.ReadDropped dropped -> requests.onReadDropped(dropped.readId());
            case Effect.ProposalDropped dropped -> requests.onProposalDropped(dropped, status.term());
            // The request is completed by its id when the entry is applied, whichever member leads by then.
            case Effect.Appended appended -> {}

            case Effect.TransferEnded ended -> requests.transfers.complete(ended.to(), ended.completed());
            case Effect.ReadLog read -> dependencies.walReader().tell(new WalReader.Read(read, walReadAdapter));
            case Effect.SendSnapshot send -> {} // the leader has stepped down in the same step
            case Effect.InstallSnapshot install -> installer.install(install.snapshot());
        }
    }

    private void apply(List<Entry> entries) {
        dependencies.metrics().committed(entries.getLast().index());
        applier.tell(new Applier.Apply(entries));
    }

    /** Runs the reads once their index is applied, and at once those that no unapplied entry affects. */
    void runReads(Effect.ReadReady ready, Predicate<ReadTask> isUnaffected) {
        var tasks = requests.takeReadyReads(ready.readId());
        if (tasks.isEmpty()) return;
        if (dependencies.state().appliedIndex() >= ready.readIndex()) {
            dependencies.applier().readExecutor().runAll(tasks);
            return;
        }
        var runnable = new ArrayList<ReadTask>();
        var waiting = new ArrayList<ReadTask>();
        for (var task : tasks) {
            if (isUnaffected.test(task)) runnable.add(task);
            else waiting.add(task);
        }
        dependencies.applier().readExecutor().runAll(runnable);
        applier.tell(new Applier.ReadAt(ready.readIndex(), waiting));
    }
}

package io.actd.actors.wal;

import io.actd.persistence.wal.WalBatch;
import io.actd.persistence.wal.WalJournal;
import io.actd.raft.Effect;
import io.actd.raft.Entry;
import io.actd.raft.HardState;
import io.actd.raft.SnapshotMetadata;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.persistence.typed.PersistenceId;
import org.apache.pekko.persistence.typed.RecoveryCompleted;
import org.apache.pekko.persistence.typed.SnapshotSelectionCriteria;
import org.apache.pekko.persistence.typed.javadsl.CommandHandler;
import org.apache.pekko.persistence.typed.javadsl.EventHandler;
import org.apache.pekko.persistence.typed.javadsl.EventSourcedBehavior;
import org.apache.pekko.persistence.typed.javadsl.Recovery;
import org.apache.pekko.persistence.typed.javadsl.SignalHandler;

/**
 * Makes WAL records durable, one batch at a time and with one sync per batch.
 *
 * <p>Only the {@code RaftNode} sends to it, one {@link Append} at a time, so nothing queues here. If a batch cannot be
 * written, this actor and the member stop, because the disk's content is unknown after a failed sync.
 */
public final class WalWriter extends EventSourcedBehavior<WalWriter.Append, WalBatch, WalWriter.Replay> {
    /**
     * Makes this batch durable.
     *
     * @param batchId echoed in {@link Persisted}
     */
    public record Append(WalBatch batch, long batchId) {}

    /** Reports to the {@code RaftNode}. */
    public sealed interface Event {}

    /** The log as recovered from disk. Sent once, as the first report. */
    public record Recovered(HardState hardState, SnapshotMetadata snapshot, List<Entry> entries) implements Event {}

    /** The batch with this id is durable. */
    public record Persisted(long batchId) implements Event {}

    private final ActorRef<Event> owner;

    private WalWriter(ActorRef<Event> owner) {
        super(PersistenceId.ofUniqueId(WalJournal.PERSISTENCE_ID));
        this.owner = owner;
    }

    /** Creates the writer, which replays the WAL and then sends {@link Recovered} to {@code owner}. */
    public static Behavior<Append> create(ActorRef<Event> owner) {
        return Behaviors.setup(context -> new WalWriter(owner));
    }

    @Override
    public String journalPluginId() {
        return WalJournal.PLUGIN_ID;
    }

    @Override
    public String snapshotPluginId() {
        return "pekko.persistence.no-snapshot-store";
    }

    @Override
    public Recovery recovery() {
        // The store replaces Pekko's snapshots; only the journal has to be replayed.
        return Recovery.withSnapshotSelectionCriteria(SnapshotSelectionCriteria.none());
    }

    @Override
    public Replay emptyState() {
        return new Replay();
    }

    @Override
    public CommandHandler<Append, WalBatch, Replay> commandHandler() {
        return (replay, append) ->
                Effect().persist(append.batch()).thenRun(state -> owner.tell(new Persisted(append.batchId())));
    }

    @Override
    public EventHandler<Replay, WalBatch> eventHandler() {
        return (replay, batch) -> replay.add(batch);
    }

    @Override
    public SignalHandler<Replay> signalHandler() {
        return newSignalHandlerBuilder()
                .onSignal(RecoveryCompleted.instance(), replay -> owner.tell(replay.finish()))
                .build();
    }

    @Override
    public Optional<Integer> stashCapacity() {
        return Optional.of(8);
    }

    /** Collects the log during replay. Holds nothing afterwards, because the Raft core keeps the log in memory. */
    public static final class Replay {
        private List<Entry> entries = new ArrayList<>();
        private HardState hardState = HardState.ZERO;
        private SnapshotMetadata snapshot = SnapshotMetadata.NONE;
        private boolean finished;

        Replay add(WalBatch batch) {
            if (finished) return this;
            for (var entry : batch.entries()) {
                // A lower index replaces the tail (spec FM-22).
                while (!entries.isEmpty() && entries.getLast().index() >= entry.index()) entries.removeLast();
                entries.add(entry);
            }
            if (batch.hardState() != null) hardState = batch.hardState();
            if (batch.snapshot() != null) snapshot = batch.snapshot();
            return this;
        }

        Recovered finish() {
            var latestSnapshot = snapshot;
            entries.removeIf(entry -> entry.index() <= latestSnapshot.index());
            var recovered = new Recovered(hardState, snapshot, entries);
            entries = List.of();
            finished = true;
            return recovered;
        }
    }
}

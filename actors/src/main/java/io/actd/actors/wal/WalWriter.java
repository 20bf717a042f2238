package io.actd.actors.wal;

import io.actd.persistence.wal.WalBatch;
import io.actd.persistence.wal.WalJournal;
import io.actd.raft.Entry;
import io.actd.raft.HardState;
import io.actd.raft.SnapshotMetadata;
import java.util.ArrayList;
import java.util.List;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.Signal;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.japi.pf.UnitPFBuilder;
import org.apache.pekko.persistence.typed.PersistenceId;
import org.apache.pekko.persistence.typed.RecoveryCompleted;
import org.apache.pekko.persistence.typed.SnapshotSelectionCriteria;
import org.apache.pekko.persistence.typed.scaladsl.Effect;
import org.apache.pekko.persistence.typed.scaladsl.EventSourcedBehavior;
import org.apache.pekko.persistence.typed.scaladsl.Recovery;
import scala.Tuple2;
import scala.runtime.BoxedUnit;

/**
 * Makes WAL records durable, one batch at a time and with one sync per batch.
 *
 * <p>Only the {@code RaftNode} sends to it, one {@link Append} at a time, so nothing queues here. If a batch cannot be
 * written, this actor and the member stop, because the disk's content is unknown after a failed sync.
 */
public final class WalWriter {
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

    private WalWriter() {}

    /** Creates the writer, which replays the WAL and then sends {@link Recovered} to {@code owner}. */
    @SuppressWarnings("unchecked") // Java cannot see that this Scala trait extends Behavior
    public static Behavior<Append> create(ActorRef<Event> owner) {
        var onRecovered = new UnitPFBuilder<Tuple2<Replay, Signal>>()
                .match(
                        Tuple2.class,
                        signal -> signal._2() instanceof RecoveryCompleted,
                        signal -> owner.tell(((Replay) signal._1()).finish()));
        return Behaviors.setup(context -> (Behavior<Append>) EventSourcedBehavior.<Append, WalBatch, Replay>apply(
                        PersistenceId.ofUniqueId(WalJournal.PERSISTENCE_ID),
                        new Replay(),
                        (replay, append) -> persist(append, owner),
                        Replay::add)
                .receiveSignal(onRecovered.build())
                .withJournalPluginId(WalJournal.PLUGIN_ID)
                // The store replaces Pekko's snapshots; only the journal has to be replayed.
                .withSnapshotPluginId("pekko.persistence.no-snapshot-store")
                .withRecovery(Recovery.withSnapshotSelectionCriteria(SnapshotSelectionCriteria.none()))
                .withStashCapacity(8)
                // Publishing would wake a thread for each batch. Only Pekko's Scala API can turn it off.
                .withEventPublishing(false));
    }

    private static Effect<WalBatch, Replay> persist(Append append, ActorRef<Event> owner) {
        return Effect.<WalBatch, Replay>persist(append.batch()).thenRun(replay -> {
            owner.tell(new Persisted(append.batchId()));
            return BoxedUnit.UNIT;
        });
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

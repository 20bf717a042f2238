package io.actd.pekko.persistence;

import static java.util.concurrent.CompletableFuture.completedStage;

import io.actd.client.Condition;
import io.actd.client.Op;
import io.actd.pekko.ActdStore;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Tells a cleanup what an entity needs for its recovery.
 *
 * @param snapshots null if they are not in actd
 */
record RecoveryCheck(
        ActdStore journal, EventReader events, @Nullable SnapshotStorage snapshots) {
    /**
     * An entity at one moment.
     *
     * @param life holds until it is deleted; empty if it has no events
     */
    record Entity(long highest, List<Condition> life, Optional<StoredSnapshot> newestSnapshot) {
        /** A recovery needs no event up to this one. */
        long replacedTo() {
            return Math.min(
                    highest, newestSnapshot.map(StoredSnapshot::sequence).orElse(0L));
        }
    }

    /** Fails if the snapshots are not in actd, or if the newest may be that of a deleted entity. */
    CompletionStage<Entity> read(String id) {
        var keys = events.keys();
        var read = events.store().when().then(Op.get(keys.highest(id)), Op.get(keys.idEntry(id)));
        return read.commit().thenCompose(found -> {
            long highest = JournalKeys.sequence(found.getResult(0));
            var life = keys.life(id, found.getResult(0), found.getResult(1)).stream()
                    .toList();
            return storage(id).newest(id, Long.MAX_VALUE).thenCompose(newest -> {
                var entity = new Entity(highest, life, newest);
                if (newest.isEmpty() || highest == 0) return completedStage(entity);
                return newest.get()
                        .requireOfThisLife(id, journal, events, highest)
                        .thenApply(confirmed -> entity);
            });
        });
    }

    /** Fails unless the entity recovers the same state without its snapshots between two sequence numbers. */
    CompletionStage<@Nullable Void> requireRedundantSnapshots(String id, long first, long last) {
        return storage(id).newest(id, Long.MAX_VALUE).thenCompose(newest -> {
            long sequence = newest.map(StoredSnapshot::sequence).orElse(-1L);
            if (sequence < first || sequence > last) return completedStage(null);
            return storage(id)
                    .newest(id, first - 1)
                    .thenCompose(older -> requireEventsAfter(
                            id, older.map(StoredSnapshot::sequence).orElse(0L)));
        });
    }

    private CompletionStage<@Nullable Void> requireEventsAfter(String id, long sequence) {
        return events.page(id, new EventReader.Range(sequence + 1, sequence + 1))
                .thenApply(page -> {
                    long highest = page.highest().map(JournalKeys::sequence).orElse(0L);
                    if (highest <= sequence || !page.events().isEmpty()) return null;
                    throw refusal(id, "it needs its snapshot, because the journal lacks event " + (sequence + 1));
                });
    }

    SnapshotStorage storage(String id) {
        if (snapshots != null) return snapshots;
        throw new IllegalStateException("cannot find the snapshots of " + id + ", because the snapshot store is not"
                + " actd's. Name actd's plugins in the constructor of EventSourcedCleanup, or delete the events with"
                + " withoutRecoveryCheck()");
    }

    static IllegalStateException refusal(String id, String reason) {
        return new IllegalStateException("nothing was deleted, because " + id + " would recover a wrong state: "
                + reason + ". Use deleteAll to delete the entity, or withoutRecoveryCheck() to delete this anyway");
    }
}

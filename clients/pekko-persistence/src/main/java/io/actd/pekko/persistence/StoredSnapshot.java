package io.actd.pekko.persistence;

import static java.util.concurrent.CompletableFuture.completedStage;

import io.actd.client.Bytes;
import io.actd.client.Condition;
import io.actd.client.Keys;
import io.actd.client.Op;
import io.actd.pekko.ActdStore;
import java.util.List;
import java.util.concurrent.CompletionStage;

/**
 * A snapshot without its content.
 *
 * @param revision the revision of the store at which it was written
 * @param guarded false if 0.6.0 or earlier has saved it, which did not check that its entity still lived
 */
record StoredSnapshot(ActdStore store, long sequence, long revision, long timeMillis, boolean guarded) {
    /** These hold until the snapshot is deleted, even if another one is then saved at its sequence number. */
    List<Condition> remains(String id) {
        var key = Keys.key(new JournalKeys(store.prefix()).snapshots(id).at(sequence));
        var createdBefore = new Condition(
                key, Condition.Target.CREATE_REVISION, Condition.Operator.LESS, revision + 1, Bytes.EMPTY);
        return List.of(key.exists(), createdBefore);
    }

    /**
     * Fails with an {@link IllegalStateException} if the events do not confirm a snapshot that was not guarded. It may
     * then have been saved after its entity was deleted.
     *
     * @param events reads the store {@code journal}
     * @param highest the entity's highest sequence number; 0 if it has none
     */
    CompletionStage<StoredSnapshot> requireOfThisLife(String id, ActdStore journal, EventReader events, long highest) {
        return isDoubtful(id, journal, events, highest).thenApply(doubtful -> {
            if (!doubtful) return this;
            throw new IllegalStateException("the snapshot of " + id + " at sequence number " + sequence
                    + " was saved without that event in the journal, so it may be that of a deleted entity. Delete it"
                    + " with EventSourcedCleanup.deleteSnapshot(id, " + sequence + "). If it is valid, set"
                    + " trust-old-snapshots = on for the journal");
        });
    }

    private CompletionStage<Boolean> isDoubtful(String id, ActdStore journal, EventReader events, long highest) {
        if (guarded || sequence == 0) return completedStage(false);
        if (sequence > highest) return completedStage(true);
        if (!store.equals(journal)) return completedStage(false); // the revisions cannot be compared
        var write = Op.get(events.keys().events(id).between(sequence, Long.MAX_VALUE))
                .keysOnly()
                .limit(1);
        return events.store().get(write).thenCompose(found -> {
            if (found.first().filter(later -> later.modRevision() > revision).isEmpty()) return completedStage(false);
            // A migration that keeps the snapshot store also writes the events later, but with their original times.
            return events.page(id, new EventReader.Range(sequence, sequence))
                    .thenApply(page -> page.events().stream().anyMatch(event -> event.timestamp() > timeMillis));
        });
    }
}

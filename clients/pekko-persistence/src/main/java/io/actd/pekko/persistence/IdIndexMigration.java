package io.actd.pekko.persistence;

import static java.util.concurrent.CompletableFuture.completedStage;

import io.actd.client.AsyncStore;
import io.actd.client.Bytes;
import io.actd.client.KeyValue;
import io.actd.client.Keys;
import io.actd.client.Op;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;

/**
 * Adds the entities that the first release has written to the index of persistence IDs, which that release lacked.
 *
 * <p>It scans the keys of the journal in pages, and skips the rest of an entity's events after each page. Every step
 * can be repeated, so an interrupted run does no harm. A scan of several pages leaves a marker, and is then not needed
 * again.
 */
record IdIndexMigration(AsyncStore store, JournalKeys keys, KeyFeed feed) {
    private static final int PAGE_KEYS = 1000;

    /** Completes once the index is complete. Fails if an entity is missing there, and the store refuses the write. */
    CompletionStage<Done> run() {
        return store.get(Op.get(keys.idIndexComplete()))
                .thenCompose(marker ->
                        marker.first().isPresent() ? completedStage(Done.getInstance()) : scan(keys.journals(), false));
    }

    private CompletionStage<Done> scan(Keys rest, boolean isLong) {
        return feed.page(Op.get(rest).keysOnly(), PAGE_KEYS).thenCompose(page -> {
            var found = page.keyValues();
            return index(found).thenCompose(indexed -> {
                if (!page.hasMore()) return isLong ? mark() : completedStage(Done.getInstance());
                var last = found.get(found.size() - 1).key();
                var next = keys.idOfWrite(last)
                        .map(id -> Keys.range(keys.highest(id).from(), rest.end()))
                        .orElseGet(() -> rest.after(last));
                return scan(next, true);
            });
        });
    }

    /** Indexes the entities whose key {@code highest} is in a page. */
    private CompletionStage<Done> index(List<KeyValue> page) {
        Map<Bytes, Op> missing = new LinkedHashMap<>();
        for (var stored : page) {
            // That release created the key at the first recovery, so only a later version stands for an event.
            if (stored.version() == 1) continue;
            keys.idOfHighest(stored.key()).ifPresent(id -> {
                var entry = keys.idIndex().concat(id);
                var conditions =
                        List.of(keys.sameEntity(id, stored), Keys.key(entry).isAbsent());
                missing.put(entry, new Op.Txn(conditions, List.of(Op.put(entry, Bytes.EMPTY)), List.of()));
            });
        }
        if (missing.isEmpty()) return completedStage(Done.getInstance());
        var entries = List.copyOf(missing.keySet());
        var span = Keys.range(entries.get(0), entries.get(entries.size() - 1).concat(JournalKeys.SEPARATOR));
        return store.get(Op.get(span).keysOnly()).thenCompose(existing -> {
            existing.keyValues().forEach(entry -> missing.remove(entry.key()));
            return commit(new ArrayList<>(missing.values()));
        });
    }

    private CompletionStage<Done> commit(List<Op> additions) {
        if (additions.isEmpty()) return completedStage(Done.getInstance());
        int count = Math.min(additions.size(), EventBatch.MAX_OPS / 2);
        return store.when()
                .then(additions.subList(0, count).toArray(Op[]::new))
                .commit()
                .thenCompose(done -> commit(additions.subList(count, additions.size())));
    }

    /** The marker only saves time, so a user who may not write it still gets the IDs. */
    private CompletionStage<Done> mark() {
        return store.put(Op.put(keys.idIndexComplete().from(), Bytes.EMPTY))
                .handle((stored, failure) -> Done.getInstance());
    }
}

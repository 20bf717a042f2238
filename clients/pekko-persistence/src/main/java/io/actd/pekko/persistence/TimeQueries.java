package io.actd.pekko.persistence;

import io.actd.client.AsyncStore;
import io.actd.client.Keys;
import io.actd.client.Op;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.pekko.NotUsed;
import org.apache.pekko.persistence.query.DeletedDurableState;
import org.apache.pekko.persistence.query.DurableStateChange;
import org.apache.pekko.persistence.query.EventEnvelope;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.TimestampOffset;
import org.apache.pekko.persistence.query.UpdatedDurableState;
import org.apache.pekko.stream.javadsl.Source;

/**
 * Lets the queries in the order of commits start at a {@link TimestampOffset}. Other offsets are passed on.
 *
 * <p>The time selects a position: the first element that was written at or after it. All later commits follow, whatever
 * their timestamps are. So no entity has a gap, and a restart from the offset of an element yields the same rest.
 *
 * <p>The search reads from the first element. Only the values have timestamps, and those need not ascend, because
 * writers have different clocks and a migration keeps the original times. A bisection could therefore miss events.
 *
 * @param readable a key that the user may read; it need not exist
 */
record TimeQueries(AsyncStore store, Keys readable) {
    /**
     * @param timestamp in epoch milliseconds, by the writer's clock
     * @param revision the store's revision of the commit
     */
    private record Commit(String persistenceId, long sequenceNr, long timestamp, long revision) {}

    Source<EventEnvelope, NotUsed> eventsByTag(Offset offset, Function<Offset, Source<EventEnvelope, NotUsed>> query) {
        return from(offset, query, event -> {
            long revision = TagOffset.revision(KeyFeed.value(event.offset()));
            return new Commit(event.persistenceId(), event.sequenceNr(), event.timestamp(), revision);
        });
    }

    <E> Source<org.apache.pekko.persistence.query.typed.EventEnvelope<E>, NotUsed> eventsBySlices(
            Offset offset,
            Function<Offset, Source<org.apache.pekko.persistence.query.typed.EventEnvelope<E>, NotUsed>> query) {
        return from(offset, query, event -> {
            long revision = SliceOffset.of(event.offset()).revision();
            return new Commit(event.persistenceId(), event.sequenceNr(), event.timestamp(), revision);
        });
    }

    Source<DurableStateChange<Object>, NotUsed> changes(
            Offset offset, Function<Offset, Source<DurableStateChange<Object>, NotUsed>> query) {
        return from(offset, query, change -> {
            long revision =
                    change.offset() instanceof SliceOffset slice ? slice.revision() : KeyFeed.value(change.offset());
            if (change instanceof UpdatedDurableState<?> updated) {
                return new Commit(updated.persistenceId(), updated.revision(), updated.timestamp(), revision);
            }
            var deleted = (DeletedDurableState<?>) change;
            return new Commit(deleted.persistenceId(), deleted.revision(), deleted.timestamp(), revision);
        });
    }

    private <T> Source<T, NotUsed> from(
            Offset offset, Function<Offset, Source<T, NotUsed>> query, Function<T, Commit> commitOf) {
        if (!(offset instanceof TimestampOffset time)) return query.apply(offset);
        var start = new StartTime(time);
        var all = query.apply(Offset.noOffset());
        Function<Long, Source<T, NotUsed>> fromStart = lastRevision -> all.dropWhile(element -> {
            var commit = commitOf.apply(element);
            return commit.revision <= lastRevision && !start.isReachedBy(commit.timestamp);
        });
        // Unlike flatMapConcat and filter, these operators hold no element back that a failure would discard.
        return Source.<T, NotUsed>lazyCompletionStageSource(
                        () -> lastRevisionBefore(time.timestamp()).thenApply(fromStart))
                .mapMaterializedValue(ready -> NotUsed.getInstance())
                .mapConcat(element -> {
                    var commit = commitOf.apply(element);
                    return start.hasSeen(commit.persistenceId, commit.sequenceNr, commit.timestamp)
                            ? List.<T>of()
                            : List.<T>of(element);
                });
    }

    /**
     * The last revision that may have been committed before a time. Once that time has passed, a new commit is after
     * it, even if its writer's clock is behind.
     */
    private CompletionStage<Long> lastRevisionBefore(Instant time) {
        if (time.isAfter(Instant.now())) return CompletableFuture.completedFuture(Long.MAX_VALUE);
        return store.get(Op.get(readable).countOnly()).thenApply(found -> found.revision());
    }
}

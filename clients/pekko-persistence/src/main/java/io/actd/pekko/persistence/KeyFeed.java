package io.actd.pekko.persistence;

import io.actd.client.AsyncStore;
import io.actd.client.Change;
import io.actd.client.KeyValue;
import io.actd.client.Keys;
import io.actd.client.Op;
import io.actd.client.Result;
import io.actd.client.StoreException;
import io.actd.client.WatchListener;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.NotUsed;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.Sequence;
import org.apache.pekko.stream.OverflowStrategy;
import org.apache.pekko.stream.javadsl.Source;
import org.apache.pekko.stream.javadsl.SourceQueueWithComplete;

/**
 * Streams the entries of an index in the order of their revisions. It reads the keys rather than their history, so
 * compaction loses no entry. A stream holds the keys after its offset in memory while it sorts them.
 */
record KeyFeed(AsyncStore store) {
    private static final int BUFFER_SIZE = 8;
    private static final int PAGE_SIZE = 1000;

    /** The number in an offset; 0 for none. */
    static long value(Offset offset) {
        if (offset instanceof Sequence sequence) return sequence.value();
        if (offset.equals(Offset.noOffset())) return 0;
        throw new IllegalArgumentException("an offset must be a Sequence or NoOffset, not " + offset);
    }

    /** The keys that were last written after a revision, oldest first. */
    static List<KeyValue> after(Result.GetResult snapshot, long revision) {
        return snapshot.keyValues().stream()
                .filter(keyValue -> keyValue.modRevision() > revision)
                .sorted(Comparator.comparingLong(KeyValue::modRevision))
                .toList();
    }

    /** One element: the keys when the stream starts. */
    Source<Result.GetResult, NotUsed> snapshot(Keys keys) {
        return Source.lazyCompletionStage(() -> store.getAll(keys))
                .mapMaterializedValue(ready -> NotUsed.getInstance());
    }

    /** The keys that were last written after a revision. Omits a key that is written again while the range is read. */
    Source<KeyValue, NotUsed> current(Keys keys, long revision) {
        return scan(keys, revision).mapConcat(scanned -> after(scanned, revision));
    }

    /** {@link #current}, followed by all later puts. */
    Source<KeyValue, NotUsed> live(Keys keys, long revision) {
        return scan(keys, revision).flatMapConcat(scanned -> Source.from(after(scanned, revision))
                .concatLazy(follow(keys, scanned.revision())));
    }

    /**
     * One element: the keys last written after {@code revision}, up to the revision of the first page. Each page is read
     * at the latest revision, so a compaction cannot fail the scan.
     */
    private Source<Result.GetResult, NotUsed> scan(Keys keys, long revision) {
        return Source.lazyCompletionStage(() -> store.get(Op.get(keys).limit(PAGE_SIZE))
                        .thenCompose(first -> scan(keys, first, revision, first.revision(), new ArrayList<>())))
                .mapMaterializedValue(ready -> NotUsed.getInstance());
    }

    private CompletionStage<Result.GetResult> scan(
            Keys keys, Result.GetResult page, long after, long upTo, List<KeyValue> found) {
        for (var keyValue : page.keyValues()) {
            if (keyValue.modRevision() > after && keyValue.modRevision() <= upTo) found.add(keyValue);
        }
        if (!page.hasMore()) return CompletableFuture.completedStage(new Result.GetResult(found, found.size(), upTo));
        var last = page.keyValues().get(page.keyValues().size() - 1);
        return store.get(Op.get(keys.after(last.key())).limit(PAGE_SIZE))
                .thenCompose(next -> scan(keys, next, after, upTo, found));
    }

    private Source<KeyValue, NotUsed> follow(Keys keys, long since) {
        return Source.<KeyValue>queue(BUFFER_SIZE, OverflowStrategy.backpressure())
                .mapMaterializedValue(queue -> {
                    store.watch(keys, since + 1, new Listener(queue, since)).whenComplete((watch, failure) -> {
                        if (failure != null) queue.fail(failure);
                        else queue.watchCompletion().whenComplete((done, end) -> watch.close());
                    });
                    return NotUsed.getInstance();
                });
    }

    /** Offers changes to the stream's queue and blocks on backpressure, which a watch listener may do. */
    private static final class Listener implements WatchListener {
        private final SourceQueueWithComplete<KeyValue> queue;
        private long last;

        Listener(SourceQueueWithComplete<KeyValue> queue, long since) {
            this.queue = queue;
            this.last = since;
        }

        @Override
        public void onChange(Change change) {
            if (!change.deleted()) offer(change.keyValue());
        }

        private void offer(KeyValue keyValue) {
            last = Math.max(last, keyValue.modRevision());
            queue.offer(keyValue).toCompletableFuture().join();
        }

        @Override
        public void onResync(Result.GetResult snapshot) {
            after(snapshot, last).forEach(this::offer);
        }

        @Override
        public void onError(StoreException cause) {
            queue.fail(cause);
        }

        @Override
        public void onClientClosed() {
            onError(new StoreException("the client is closed", "CANCELLED"));
        }
    }
}

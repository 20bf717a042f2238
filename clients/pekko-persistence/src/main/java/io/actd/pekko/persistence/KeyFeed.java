package io.actd.pekko.persistence;

import io.actd.client.Bytes;
import io.actd.client.Change;
import io.actd.client.CompactedException;
import io.actd.client.KeyValue;
import io.actd.client.Keys;
import io.actd.client.Op;
import io.actd.client.Result;
import io.actd.client.Store;
import io.actd.client.WatchOptions;
import io.actd.pekko.WatchSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.apache.pekko.NotUsed;
import org.apache.pekko.japi.Pair;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.Sequence;
import org.apache.pekko.stream.javadsl.Source;

/**
 * Streams the entries of an index in the order of their revisions. It reads the keys rather than their history, so
 * compaction loses no entry. A stream holds the keys after its offset in memory while it sorts them.
 */
record KeyFeed(Store store) {
    private static final int PAGE_SIZE = 1000;
    private static final Comparator<KeyValue> COMMIT_ORDER =
            Comparator.comparingLong(KeyValue::modRevision).thenComparing(KeyValue::key);

    /** The number in an offset; 0 for none. */
    static long value(Offset offset) {
        if (offset instanceof Sequence sequence) return sequence.value();
        if (offset.equals(Offset.noOffset())) return 0;
        throw new IllegalArgumentException(
                "an offset must be a Sequence, a TimestampOffset or NoOffset, not " + offset);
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
        return Source.lazyCompletionStage(() -> store.async().getAll(keys))
                .mapMaterializedValue(ready -> NotUsed.getInstance());
    }

    /** The keys that were last written after a revision. Omits a key that is written again while the range is read. */
    Source<KeyValue, NotUsed> current(Keys keys, long revision) {
        return current(Op.get(keys), writtenAfter(revision));
    }

    /** The wanted keys of a range, ordered by revision and then by key. */
    Source<KeyValue, NotUsed> current(Op.Get range, Predicate<KeyValue> wanted) {
        return scan(range, wanted).mapConcat(scanned -> after(scanned, 0));
    }

    /** {@link #current(Keys, long)}, followed by all later puts. */
    Source<KeyValue, NotUsed> live(Keys keys, long revision) {
        return live(Op.get(keys), writtenAfter(revision));
    }

    /**
     * {@link #current(Op.Get, Predicate)}, followed by the later puts, which always have their values. If the watch
     * falls behind a compaction, the range is scanned again. A transaction must write the wanted keys in ascending
     * order.
     */
    Source<KeyValue, NotUsed> live(Op.Get range, Predicate<KeyValue> wanted) {
        return Source.lazySource(() -> {
                    var unseen = new AtomicReference<>(wanted);
                    Supplier<Source<KeyValue, NotUsed>> rest =
                            () -> scanAndWatch(range, Objects.requireNonNull(unseen.get()), wanted)
                                    .map(last -> {
                                        unseen.set(wanted.and(next -> COMMIT_ORDER.compare(next, last) > 0));
                                        return last;
                                    });
                    return rest.get().recoverWithRetries(Integer.MAX_VALUE, CompactedException.class, rest::get);
                })
                .mapMaterializedValue(ready -> NotUsed.getInstance());
    }

    private static Predicate<KeyValue> writtenAfter(long revision) {
        return keyValue -> keyValue.modRevision() > revision;
    }

    private Source<KeyValue, NotUsed> scanAndWatch(
            Op.Get range, Predicate<KeyValue> unseen, Predicate<KeyValue> wanted) {
        return scan(range, unseen).flatMapConcat(scanned -> {
            var puts = WatchSource.changes(
                            store,
                            range.keys(),
                            WatchOptions.from(scanned.revision() + 1).onlyPuts())
                    .map(Change::keyValue)
                    .filter(wanted::test);
            return Source.from(after(scanned, 0)).concatLazy(Source.lazySource(() -> puts));
        });
    }

    /**
     * One element: the wanted keys that were last written up to the revision of the first page. Unless the range names
     * a revision, each page is read at the latest one, so a compaction cannot fail the scan.
     */
    private Source<Result.GetResult, NotUsed> scan(Op.Get range, Predicate<KeyValue> wanted) {
        return Source.lazyCompletionStage(() -> page(range, PAGE_SIZE)
                        .thenCompose(first -> scan(range, first, wanted, first.revision(), new ArrayList<>())))
                .mapMaterializedValue(ready -> NotUsed.getInstance());
    }

    private CompletionStage<Result.GetResult> scan(
            Op.Get range, Result.GetResult page, Predicate<KeyValue> wanted, long upTo, List<KeyValue> found) {
        for (var keyValue : page.keyValues()) {
            if (keyValue.modRevision() <= upTo && wanted.test(keyValue)) found.add(keyValue);
        }
        if (!page.hasMore()) return CompletableFuture.completedStage(new Result.GetResult(found, found.size(), upTo));
        var last = page.keyValues().get(page.keyValues().size() - 1);
        var rest = Op.get(range.keys().after(last.key())).at(range.revision());
        int maxKeys = Math.min(PAGE_SIZE, 2 * page.keyValues().size());
        return page(range.content() == Op.Content.KEYS ? rest.keysOnly() : rest, maxKeys)
                .thenCompose(next -> scan(range, next, wanted, upTo, found));
    }

    /**
     * The persistence IDs that follow a prefix in its keys, in the order of their bytes. It reads one page at a time,
     * and no more keys than the limit.
     *
     * @param afterId exclusive; it need not exist
     * @throws IllegalArgumentException if the limit is not positive
     */
    Source<String, NotUsed> ids(Bytes prefix, Optional<String> afterId, long limit) {
        if (limit <= 0) throw new IllegalArgumentException("the limit must be positive, not " + limit);
        var all = Keys.prefix(prefix);
        var wanted = afterId.map(id -> all.after(prefix.concat(id))).orElse(all);
        return Source.unfoldAsync(new Unread(wanted, limit), this::nextKeys)
                .mapConcat(page -> page)
                .map(stored -> stored.key().substring(prefix.length()).toString());
    }

    private record Unread(Keys keys, long limit) {}

    private CompletionStage<Optional<Pair<Unread, List<KeyValue>>>> nextKeys(Unread unread) {
        if (unread.limit == 0) return CompletableFuture.completedStage(Optional.empty());
        return page(Op.get(unread.keys).keysOnly(), (int) Math.min(PAGE_SIZE, unread.limit))
                .thenApply(page -> {
                    var found = page.keyValues();
                    if (found.isEmpty()) return Optional.empty();
                    var rest = unread.keys.after(found.get(found.size() - 1).key());
                    long limit = page.hasMore() ? unread.limit - found.size() : 0;
                    return Optional.of(Pair.create(new Unread(rest, limit), found));
                });
    }

    /** Reads the first keys of a range, within the bounds of {@link SizeLimits#readPage}. */
    CompletionStage<Result.GetResult> page(Op.Get range, int maxKeys) {
        return SizeLimits.readPage(maxKeys, count -> store.async().when().then(range.limit(count)))
                .thenApply(found -> found.getResult(0));
    }
}

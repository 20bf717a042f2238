package io.actd.pekko;

import io.actd.client.AsyncStore;
import io.actd.client.CompactedException;
import io.actd.client.KeyValue;
import io.actd.client.Keys;
import io.actd.client.Op;
import io.actd.client.Result.GetResult;
import io.actd.client.Store;
import io.actd.client.StoreException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.NotUsed;
import org.apache.pekko.japi.Pair;
import org.apache.pekko.stream.javadsl.Source;

/**
 * Ranges of any size as Pekko streams, in key order and at one revision. A page is read only on demand, and has at most
 * 4 MiB or a single key. Each materialization reads the range anew.
 *
 * <p>The stream fails with {@link CompactedException} if its revision is compacted before it has read the last page,
 * and with another {@link StoreException} if a read fails. It never continues at another revision.
 */
public final class RangeSource {
    private static final int MAX_PAGE_BYTES = 4 << 20;
    private static final int MAX_PAGE_KEYS = 10_000;
    private static final int KEY_VALUE_OVERHEAD_BYTES = 64;

    /**
     * The API limits only the number of keys, and the member builds a response before the client can refuse it. So the
     * first page has this many keys, and the number changes by at most this factor.
     */
    private static final int PAGE_STEP = 8;

    private RangeSource() {}

    /** The key-values of a range, at the revision that is current when the stream makes its first read. */
    public static Source<KeyValue, NotUsed> keyValues(Store store, Keys keys) {
        return pages(store, Op.get(keys)).mapConcat(GetResult::keyValues);
    }

    /**
     * The pages of a range. Each has the revision of the whole read, and counts its own keys and all later ones. An
     * empty range has one empty page.
     *
     * @param get may have a revision, omit the values or be serializable; its limit is the most keys of one page
     * @throws IllegalArgumentException if it only counts, is sorted or is filtered, or if its limit is negative
     */
    public static Source<GetResult, NotUsed> pages(Store store, Op.Get get) {
        if (get.content() == Op.Content.COUNT || get.order() != Op.Order.KEY || get.createdBefore() != 0) {
            throw new IllegalArgumentException("a read in pages cannot use countOnly, order or createdBefore");
        }
        if (get.limit() < 0) throw new IllegalArgumentException("the limit must not be negative: " + get.limit());
        long maxKeys = get.limit() == 0 ? MAX_PAGE_KEYS : get.limit();
        var first = Optional.of(get.limit(Math.min(PAGE_STEP, maxKeys)));
        return Source.unfoldAsync(first, next -> next.map(read -> readPage(store.async(), read, maxKeys))
                        .orElseGet(() -> CompletableFuture.completedFuture(Optional.empty())))
                .mapError(CompletionException.class, Throwable::getCause);
    }

    /** Returns the read of the next page, if there is one, and this page. */
    private static CompletionStage<Optional<Pair<Optional<Op.Get>, GetResult>>> readPage(
            AsyncStore store, Op.Get get, long maxKeys) {
        return readWithinLimit(store, get).thenApply(found -> {
            long revision = get.revision() > 0 ? get.revision() : found.revision();
            var page = new GetResult(found.keyValues(), found.count(), revision);
            var next = page.hasMore() ? Optional.of(after(page, get, maxKeys)) : Optional.<Op.Get>empty();
            return Optional.of(Pair.create(next, page));
        });
    }

    private static CompletionStage<GetResult> readWithinLimit(AsyncStore store, Op.Get get) {
        if (get.limit() == 1) return store.get(get);
        return store.when()
                .then(get)
                .withMaxResponseBytes(MAX_PAGE_BYTES)
                .commit()
                .handle((txn, failure) -> {
                    if (failure == null) {
                        var found = txn.getResult(0);
                        return CompletableFuture.completedStage(
                                new GetResult(found.keyValues(), found.count(), txn.revision()));
                    }
                    // Only the failure of a plain read names the oldest revision that is left.
                    if (failure instanceof CompactedException) return store.get(get.limit(1));
                    if (failure instanceof StoreException refused
                            && refused.status().equals("RESOURCE_EXHAUSTED")) {
                        return readWithinLimit(store, get.limit(Math.max(1, get.limit() / PAGE_STEP)));
                    }
                    return CompletableFuture.<GetResult>failedStage(failure);
                })
                .thenCompose(page -> page);
    }

    /** Aims at half of the limit in bytes, so that somewhat larger values still fit. */
    private static Op.Get after(GetResult page, Op.Get get, long maxKeys) {
        var keyValues = page.keyValues();
        long bytes = keyValues.stream()
                .mapToLong(found -> (long) KEY_VALUE_OVERHEAD_BYTES
                        + found.key().length()
                        + found.value().length())
                .sum();
        long fitting = Math.max(1, (long) keyValues.size() * MAX_PAGE_BYTES / 2 / bytes);
        long limit = Math.min(Math.min(fitting, (long) keyValues.size() * PAGE_STEP), maxKeys);
        var rest = get.keys().after(keyValues.get(keyValues.size() - 1).key());
        return new Op.Get(rest, limit, page.revision(), get.serializable(), get.content(), Op.Order.KEY, 0);
    }
}

package io.actd.pekko;

import io.actd.client.Change;
import io.actd.client.CompactedException;
import io.actd.client.Keys;
import io.actd.client.Store;
import io.actd.client.StoreException;
import io.actd.client.StoreUnavailableException;
import io.actd.client.WatchOptions;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;
import org.apache.pekko.stream.javadsl.Source;

/**
 * Watches as Pekko streams. A source emits each change once and in revision order, across lost connections, and never
 * completes. For a slow consumer the client buffers about 16 MiB, and reads later changes from the store's history.
 *
 * <p>Each materialization opens a watch, and cancellation closes it. The materialized stage completes when the store
 * has created the watch. The stream fails with {@link StoreUnavailableException} if that does not happen within the
 * client's timeout, and with another {@link StoreException} if access is denied or the client is closed.
 */
public final class WatchSource {
    private WatchSource() {}

    /**
     * Every change of these keys. The stream fails rather than skip one: with {@link CompactedException} if the change
     * was compacted, and with the status {@code DATA_LOSS} if the store was restored from a backup.
     *
     * @param from the first revision whose changes are emitted; 0 for "from now on"
     */
    public static Source<Change, CompletionStage<Done>> changes(Store store, Keys keys, long from) {
        return changes(store, keys, WatchOptions.from(from));
    }

    /** Like {@link #changes(Store, Keys, long)}, with a filter or previous values. */
    public static Source<Change, CompletionStage<Done>> changes(Store store, Keys keys, WatchOptions options) {
        return Source.fromGraph(new WatchStage(false, listener -> store.async().watch(keys, options, listener)))
                .collectType(WatchEvent.Changed.class)
                .mapConcat(WatchEvent.Changed::changes);
    }

    /**
     * A snapshot of these keys, and then their changes. Another snapshot replaces changes that were compacted, or lost
     * because the store was restored from a backup. A snapshot must fit in the heap.
     */
    public static Source<WatchEvent, CompletionStage<Done>> events(Store store, Keys keys) {
        return Source.fromGraph(
                new WatchStage(true, listener -> store.async().getAll(keys).thenCompose(snapshot -> {
                    listener.onResync(snapshot);
                    return store.async().watch(keys, snapshot.revision() + 1, listener);
                })));
    }
}

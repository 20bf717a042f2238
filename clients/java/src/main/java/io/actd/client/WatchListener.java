package io.actd.client;

import java.lang.System.Logger.Level;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Receives the changes of watched keys: each change exactly once, in revision order, one call at a time. A listener may
 * block without delaying other listeners. Exceptions that it throws are logged.
 */
@FunctionalInterface
public interface WatchListener {
    /** Called when a key was written or deleted. */
    void onChange(Change change);

    /** Called with all changes of one or more revisions. The changes of a transaction are never split. */
    default void onChange(List<Change> changes) {
        changes.forEach(this::onChange);
    }

    /**
     * Called when missed changes have been compacted, or when the store has lost changes because it was restored from a
     * backup. {@code snapshot} contains all watched keys that exist now; later changes follow it. By default each of
     * these keys is reported as a change, and missed deletions are not reported.
     */
    default void onResync(Result.GetResult snapshot) {
        snapshot.keyValues().forEach(keyValue -> onChange(new Change(keyValue, false, null)));
    }

    /**
     * Whether the listener accepts {@link #onResync}. If not, the watch fails instead: with {@link CompactedException},
     * or with the status {@code DATA_LOSS} if the store was restored from a backup.
     */
    default boolean acceptsResync() {
        return true;
    }

    /**
     * Backpressure without blocking: after each call, the next one waits for the stage that this returns. The client
     * buffers about 16 MiB of changes meanwhile, and reads later ones from the store's history.
     */
    default CompletionStage<?> ready() {
        return CompletableFuture.completedFuture(null);
    }

    /** Called when the watch ends because its {@link Store} was closed. It does not wait for other calls. */
    default void onClientClosed() {}

    /**
     * Replaces {@link #onResync} for a watch with {@link WatchOptions#onlyDeletes}, which must not report the existing
     * keys as changes. Any key that is not in {@code snapshot} may have been deleted. By default this logs a warning.
     */
    default void onDeletesMissed(Result.GetResult snapshot) {
        System.getLogger("io.actd.client")
                .log(Level.WARNING, "a watch may have missed deletes up to revision " + snapshot.revision());
    }

    /**
     * Called when the listener has received all changes up to {@code revision}. The server reports this for an idle
     * watch every ten minutes by default, and after {@link Store#requestProgress}.
     */
    default void onProgress(long revision) {}

    /**
     * Called when the connection is lost, or the member has stopped responding. The watch resumes by itself and misses
     * no change.
     */
    default void onDisconnected(String reason) {}

    /** Called when the watch has resumed. The changes that it has missed may follow this call. */
    default void onReconnected() {}

    /** Called when the watch has failed permanently, for example because the user may not read these keys. */
    default void onError(StoreException cause) {
        System.getLogger("io.actd.client").log(Level.ERROR, "watch failed", cause);
    }
}

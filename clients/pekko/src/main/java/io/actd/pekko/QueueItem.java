package io.actd.pekko;

import io.actd.client.Bytes;
import io.actd.client.Condition;
import io.actd.client.Op;
import io.actd.client.StoreException;
import io.actd.client.recipes.DistributedQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;

/**
 * An item that a {@link QueueSource} has claimed. Call {@link #complete} or {@link #release} for each: until then, or
 * until the stream ends, no other consumer gets it. No method blocks.
 */
public final class QueueItem {
    private final DistributedQueue.Item item;
    private final CompletableFuture<Done> settled = new CompletableFuture<>();

    QueueItem(DistributedQueue.Item item) {
        this.item = item;
    }

    /** The value that was put into the queue. */
    public Bytes value() {
        return item.value();
    }

    /** A condition that holds in the store as long as no other consumer can have taken this item. */
    public Condition stillHeld() {
        return item.stillHeld();
    }

    /**
     * Acknowledges the item: removes it from the queue, and writes its results in the same transaction.
     *
     * @return false if this consumer no longer holds the item; nothing is written then. If the stage fails with a
     *     {@link StoreException}, the item is released, unless the transaction was applied
     */
    public CompletionStage<Boolean> complete(Op... results) {
        var completed = item.completeAsync(results);
        completed.whenComplete((held, failure) -> {
            if (failure == null) settled.complete(Done.getInstance());
            else release();
        });
        return completed;
    }

    /** Returns the item to its place in the queue, from where any consumer may take it, also this one. */
    public CompletionStage<Done> release() {
        item.closeAsync().whenComplete((closed, failure) -> settled.complete(Done.getInstance()));
        return settled();
    }

    /** Completes when the item has been completed or released. */
    CompletionStage<Done> settled() {
        return settled.minimalCompletionStage();
    }
}

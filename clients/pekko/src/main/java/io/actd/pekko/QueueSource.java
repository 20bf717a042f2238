package io.actd.pekko;

import io.actd.client.Store;
import io.actd.client.StoreException;
import io.actd.client.recipes.DistributedQueue;
import io.actd.client.recipes.SessionLostException;
import java.time.Duration;
import org.apache.pekko.NotUsed;
import org.apache.pekko.stream.javadsl.Source;

/**
 * The items of a {@link DistributedQueue} as a Pekko stream, which never completes. It claims the oldest free item
 * whenever there is demand. The item stays in the queue until {@link QueueItem#complete} acknowledges it, so each is
 * processed at least once and completed exactly once. The stream waits on a thread of the client, not of a dispatcher.
 *
 * <p>Each materialization has a session, which holds its claims. Items that were not completed return to the queue:
 *
 * <ul>
 *   <li>at once if the stream fails;
 *   <li>after the TTL if it is cancelled, so that the stages after a {@code take} or a kill switch can finish theirs;
 *   <li>within the TTL if the process dies or is disconnected.
 * </ul>
 *
 * <p>The stream fails with {@link SessionLostException} if it needs another item after its session was lost, and with
 * another {@link StoreException} if a call fails.
 */
public final class QueueSource {
    private static final Duration DEFAULT_TTL = Duration.ofSeconds(10);

    private QueueSource() {}

    /** The items of the queue at {@code path}, with a TTL of ten seconds. */
    public static Source<QueueItem, NotUsed> items(Store store, String path) {
        return items(store, path, DEFAULT_TTL);
    }

    /**
     * The items of the queue at {@code path}.
     *
     * @param ttl the TTL of the session, in whole seconds. It does not limit how long a running stream may hold an item
     * @throws IllegalArgumentException if it is less than a second
     */
    public static Source<QueueItem, NotUsed> items(Store store, String path, Duration ttl) {
        if (ttl.toSeconds() < 1) throw new IllegalArgumentException("the TTL must be at least a second: " + ttl);
        return Source.fromGraph(new QueueStage(store, path, ttl));
    }
}

package io.actd.actors.watch;

import io.actd.persistence.environment.MemoryBudgets;
import java.time.Duration;

/**
 * The limits and intervals of watches. They bound every queue between the applier and a client.
 *
 * @param progressInterval interval of progress notifications, without the jitter (spec W-21)
 * @param budget the memory budget for everything that all streams together hold for their clients
 */
public record WatchSettings(
        Duration progressInterval,
        LiveLimit live,
        QueueLimit queue,
        BufferLimit buffer,
        PageLimit page,
        ResponseLimits response,
        WatchMemory budget) {
    private static final int KIB = 1024;
    private static final int MIB = 1024 * KIB;

    /** No limit of a stream falls below this, so that clients that do not read can only slow the others down. */
    private static final long MIN_BYTES = 4 * KIB;

    /** The hub messages, and bytes of events, that a stream may leave unacknowledged before it becomes unsynced. */
    public record LiveLimit(int messages, long bytes) {}

    /** The responses that may wait for a stream's sink before its watches become unsynced (spec W-32). */
    public record QueueLimit(int responses, long bytes) {}

    /** The live deliveries that a stream buffers for watches that are still reading history. */
    public record BufferLimit(int deliveries, long bytes) {}

    /** The revisions, and approximate bytes, that are read from history at a time for one response (spec W-15). */
    public record PageLimit(int revisions, long bytes) {}

    /**
     * The size thresholds of a single response.
     *
     * @param fragmentBytes a response of at least this size is fragmented if the client asked for that (spec W-18)
     * @param inMemoryBytes a revision with more bytes of events than this is sent as a {@link DeferredWatchResponse}
     * @param maxBytes a watch without {@code fragment} is canceled if one revision needs a larger response
     */
    public record ResponseLimits(int fragmentBytes, long inMemoryBytes, long maxBytes) {}

    /**
     * Returns the production settings.
     *
     * @param maxRequestBytes size of the largest replicated command
     */
    public static WatchSettings of(Duration progressInterval, int maxRequestBytes, MemoryBudgets memory) {
        return new WatchSettings(
                progressInterval,
                new LiveLimit(128, 4 * MIB),
                new QueueLimit(128, MIB),
                new BufferLimit(1024, 2 * MIB),
                new PageLimit(1000, 256 * KIB),
                new ResponseLimits(maxRequestBytes + 512 * KIB, 8 * MIB, Integer.MAX_VALUE),
                new WatchMemory(memory.of(MemoryBudgets.Budget.WATCH_EVENTS)));
    }

    /** Returns the settings for the streams of another client. */
    WatchSettings forNewClient() {
        return new WatchSettings(progressInterval, live, queue, buffer, page, response, budget.forNewClient());
    }

    /** Returns the part of a per-stream byte limit that applies now. It shrinks as the {@link #budget} fills up. */
    long fairShare(long bytes) {

        return Math.min(bytes, Math.max(budget.streamLimitBytes(), MIN_BYTES));
    }

    /**
     * Like {@link #fairShare}, for the events of one response in memory. Only a {@link RevisionFragmenter} makes
     * fragments.
     */
    long responseShare(long bytes, boolean fragment) {
        return fairShare(fragment ? Math.min(bytes, response.fragmentBytes()) : bytes);
    }

    /**
     * Returns the heap limit for the lists that carry live events from the hub to all streams, which share the events.
     */
    long routingBytes() {
        return Math.max(live.bytes(), budget.limitBytes() / 2);
    }
}

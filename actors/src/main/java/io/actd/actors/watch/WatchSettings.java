package io.actd.actors.watch;

import io.actd.persistence.environment.MemoryBudgets;
import java.time.Duration;

/**
 * Limits and periods for watches. All limits on messages, answers and bytes that wait are here.
 *
 * @param progressInterval period of progress notes, without the jitter (spec W-21)
 * @param fragmentBytes answers of this size or more are split if the client asked for it (spec W-18)
 * @param liveMessages messages of the hub that a stream may leave unhandled before its watches leave the live path
 * @param liveBytes the same in bytes of events
 * @param queuedResponses answers that may wait for a stream's outlet before its watches fall behind (spec W-32)
 * @param queuedBytes the same in bytes
 * @param heldDeliveries live deliveries a stream keeps for watches that are still reading their history
 * @param heldBytes the same in bytes
 * @param pageRevisions revisions read from history at a time, and in one answer (spec W-15)
 * @param pageBytes approximate number of bytes read from history at a time
 * @param bufferedBytes the events of a revision are kept in memory up to this size; larger ones become a {@link StoredResponse}
 * @param maxResponseBytes a watch without {@code fragment} is canceled if one revision needs a larger response
 * @param budget memory for everything that all streams together keep for their clients
 */
public record WatchSettings(
        Duration progressInterval,
        int fragmentBytes,
        int liveMessages,
        long liveBytes,
        int queuedResponses,
        long queuedBytes,
        int heldDeliveries,
        long heldBytes,
        int pageRevisions,
        long pageBytes,
        long bufferedBytes,
        long maxResponseBytes,
        MemoryBudgets.Share budget) {
    private static final int KIB = 1024;
    private static final int MIB = 1024 * KIB;

    /** No limit of a stream falls below this, so that clients that do not read can only slow the others down. */
    private static final long MIN_BYTES = 4 * KIB;

    /** A stream's limit in bytes at this moment. It falls as {@link #budget} fills up. */
    long fairShare(long bytes) {
        long held = budget.usedBytes();
        long limit = budget.limitBytes();
        long share = held < limit / 2 ? limit / 4 : held < limit ? limit / 256 : 0;
        return Math.min(bytes, Math.max(share, MIN_BYTES));
    }

    /** Heap for the lists that carry live events from the hub to all streams. The events themselves are shared. */
    long routingBytes() {
        return Math.max(liveBytes, budget.limitBytes() / 2);
    }

    /** @param maxRequestBytes largest replicated command */
    public static WatchSettings of(Duration progressInterval, int maxRequestBytes, MemoryBudgets memory) {
        return new WatchSettings(
                progressInterval,
                maxRequestBytes + 512 * KIB,
                128,
                4 * MIB,
                128,
                MIB,
                1024,
                2 * MIB,
                1000,
                MIB,
                8 * MIB,
                Integer.MAX_VALUE,
                memory.of(MemoryBudgets.Budget.WATCHES));
    }
}

package io.actd.actors.watch;

import io.actd.actors.dispatch.EventLoop;
import io.actd.persistence.environment.Clock;
import io.actd.persistence.mvcc.revision.RevisionEvents;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * How much the watches of a member have to do, as the {@link WatchHub} and the applier report it. Without a stream, the
 * applier does not wake the hub. With few watches and few events, the hub and its streams run on the event loop of a
 * client. More would hold up that loop's connections, and run on a pool (ADR 10). They also leave a loop that is too
 * busy for them. Thread-safe.
 */
public final class WatchActivity {
    /** The ID of the dispatcher for the hub, which should be assigned the {@link #eventLoop}. */
    public static final String DISPATCHER = "actd.watch-dispatcher";

    /** The limit on the sum of streams and watches, for an event loop. */
    static final int MAX_WATCHERS = 256;

    /** The limit on the events in one batch of the applier, for an event loop. */
    static final int MAX_EVENTS = 16;

    /** How many small batches must follow a large one. It exceeds the batches that a stream may leave unhandled. */
    static final int BATCHES_ON_POOL = 256;

    /** How long a revision may wait for the hub, for an event loop. */
    static final Duration MAX_DELAY = Duration.ofMillis(50);

    private final Clock clock;

    // Written by the hub.
    private volatile long routedRevision;
    private volatile boolean hasStreams;
    private volatile @Nullable EventLoop loop;

    // Written by the applier.
    private volatile int batchesOnPool;

    // Confined to the applier. One published revision at a time is timed.
    private long timedRevision;
    private long timedSinceNanos;

    /** Creates the activity of a member without watches. The clock times how long revisions wait for the hub. */
    public WatchActivity(Clock clock) {
        this.clock = clock;
    }

    /** Records revisions that the store already shows, and returns whether the applier must publish them to the hub. */
    public boolean onApplied(List<RevisionEvents> revisions) {
        if (revisions.isEmpty() || !hasStreams) return false;
        int events = 0;
        for (var revision : revisions) events += revision.events().size();
        boolean late = isHubLate(revisions.getLast().revision());
        int left = late || events > MAX_EVENTS ? BATCHES_ON_POOL : Math.max(0, batchesOnPool - 1);
        batchesOnPool = left;
        return true;
    }

    private boolean isHubLate(long publishedRevision) {
        long now = clock.nanoTime();
        if (routedRevision < timedRevision) return now - timedSinceNanos > MAX_DELAY.toNanos();
        timedRevision = publishedRevision;
        timedSinceNanos = now;
        return false;
    }

    /** Records that the hub has handled the applier's revisions up to this one. */
    void onRouted(long revision) {
        routedRevision = revision;
    }

    /** Records the hub's counts, and the event loop of one of its streams. */
    void onCounted(int watches, int slowWatches, int streams, @Nullable EventLoop ofStream) {
        hasStreams = streams > 0;
        loop = slowWatches == 0 && watches + streams <= MAX_WATCHERS ? ofStream : null;
    }

    /** Returns the event loop on which the hub and its streams should run now, or null for the pool. */
    public @Nullable EventLoop eventLoop() {
        return batchesOnPool == 0 ? loop : null;
    }
}

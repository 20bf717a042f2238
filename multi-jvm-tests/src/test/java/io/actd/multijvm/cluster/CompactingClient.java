package io.actd.multijvm.cluster;

import io.actd.multijvm.client.Await;
import io.actd.protocol.api.CompactionRequest;
import java.time.Duration;
import java.util.SplittableRandom;
import java.util.function.LongSupplier;

/** Compacts regularly, but keeps all history that other clients still need. */
final class CompactingClient {
    private static final Duration INTERVAL = Duration.ofMillis(300);
    private static final int RETAINED_REVISIONS = 30;

    private final RecordingClient client;
    private final SplittableRandom random;
    private final LongSupplier seen;
    private long asked = -1;

    /** @param seen the revision up to which no client needs the history any more */
    CompactingClient(RecordingClient client, SplittableRandom random, LongSupplier seen) {
        this.client = client;
        this.random = random;
        this.seen = seen;
    }

    RecordingClient client() {
        return client;
    }

    /** Waits a moment, then compacts if there is anything to compact. Returns false if the outcome is unknown. */
    boolean step() {
        Await.elapse(INTERVAL);
        long revision = seen.getAsLong() - RETAINED_REVISIONS;
        return revision <= Math.max(0, asked) || compact(revision);
    }

    /**
     * If the outcome of the last compaction is unknown, compacts once more, so that the compacted revision is known.
     */
    void finish() {
        if (asked > client.recorder().compacted()) {
            long last = asked + 1;
            Await.until("a compaction goes through", () -> {
                if (!compact(last)) client.failOver();
                return client.recorder().compacted() == last;
            });
        }
        client.close();
    }

    private boolean compact(long revision) {
        asked = revision;
        var request = CompactionRequest.newBuilder().setRevision(revision).setPhysical(random.nextBoolean());
        return client.call(request.build()).isKnown();
    }
}
